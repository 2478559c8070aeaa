// Joins elections with Curator's LeaderLatch, each with a client of its own, and prints "NAME EVENT MILLISECONDS" for each change.
//
// Each line of the standard input adds a contender: NAME ADDRESS PATH TIMEOUT

import java.util.Scanner;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;

public class CuratorLatches {
    public static void main(String[] words) throws Exception {
        Scanner input = new Scanner(System.in);
        while (input.hasNext()) {
            join(input.next(), input.next(), input.next(), input.nextInt());
        }
        System.exit(0);
    }

    private static void join(String name, String address, String path, int timeout) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(address, timeout, timeout, new ExponentialBackoffRetry(100, 20));
        client.getConnectionStateListenable().addListener((unused, state) -> say(name, state.name()));
        client.start();
        LeaderLatch latch = new LeaderLatch(client, path, name);
        latch.addListener(new LeaderLatchListener() {
            @Override
            public void isLeader() {
                say(name, "leads");
            }

            @Override
            public void notLeader() {
                say(name, "resigns");
            }
        });
        latch.start();
    }

    private static void say(String name, String event) {
        System.out.println(name + " " + event + " " + System.nanoTime() / 1_000_000);
    }
}
