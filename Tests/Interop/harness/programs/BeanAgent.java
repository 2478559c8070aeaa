// Stands in for the JMX exporter in a JVM: it takes the same argument, holds the port, and lists the attributes of ZooKeeper's beans there.
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import javax.management.JMException;
import javax.management.ObjectName;

public class BeanAgent {
    public static void premain(String argument) throws IOException {
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(argument.split(":")[0])), 0);
        server.createContext("/", exchange -> {
            var beans = ManagementFactory.getPlatformMBeanServer();
            exchange.sendResponseHeaders(200, 0);
            try (var out = exchange.getResponseBody()) {
                for (var name : beans.queryNames(new ObjectName("org.apache.ZooKeeperService:*"), null)) {
                    if (name.getKeyProperty("name4") != null) continue;
                    for (var attribute : beans.getMBeanInfo(name).getAttributes()) {
                        out.write((name.getCanonicalKeyPropertyListString() + " " + attribute.getName() + "\n").getBytes());
                    }
                }
            } catch (JMException error) {
                throw new IOException(error);
            }
        });
        server.start();
    }
}
