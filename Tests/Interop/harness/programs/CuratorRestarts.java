// A Curator with default settings, for test_curator_addresses.py. For each line it creates that znode, and prints its connect string.
//
// java -cp JARS CuratorRestarts ADDRESSES
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryUntilElapsed;

public class CuratorRestarts {
    public static void main(String[] arguments) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryUntilElapsed(60_000, 200));
        client.start();
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine();) {
            String result = "written";
            try {
                client.create().orSetData().forPath(lines.nextLine());
                // Curator reads the members in the background, and callbacks run in order.
                CountDownLatch read = new CountDownLatch(1);
                client.checkExists().inBackground((ignored, event) -> read.countDown()).forPath("/");
                read.await();
            } catch (Exception error) {
                result = error.getClass().getSimpleName();
            }
            System.out.println("= " + result + " " + client.getZookeeperClient().getCurrentConnectionString());
        }
    }
}
