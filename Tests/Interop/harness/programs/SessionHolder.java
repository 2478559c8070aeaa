import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/** Keeps six sessions of Java's own client with a timeout of 10 s. It answers each line with the number that have expired. */
public class SessionHolder {
    public static void main(String[] words) throws Exception {
        ZooKeeper[] clients = new ZooKeeper[6];
        for (int i = 0; i < clients.length; i++) clients[i] = new ZooKeeper(words[0], 10000, event -> { });
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        while (input.readLine() != null) {
            int expired = 0;
            for (ZooKeeper client : clients) if (!lives(client)) expired++;
            System.out.println("= " + expired);
        }
    }

    private static boolean lives(ZooKeeper client) throws Exception {
        while (true) {
            try {
                return client.exists("/", false) != null;
            } catch (KeeperException.SessionExpiredException error) {
                return false;
            } catch (KeeperException.ConnectionLossException error) {
                Thread.sleep(100);
            }
        }
    }
}
