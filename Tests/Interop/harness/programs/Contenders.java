// Three Curator clients with default settings. Each joins a LeaderLatch, and keeps adding one to /counter under a mutex.
// The program prints "clientN EVENT" for each event, and ends with its standard input.
//
// Argument: the connect string

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

public class Contenders implements LeaderLatchListener {
    private final String name;
    private final CuratorFramework client;

    public static void main(String[] words) throws Exception {
        for (int number = 0; number < 3; number++) {
            new Contenders("client" + number, words[0]).start();
        }
        System.in.read();
        System.exit(0);
    }

    private Contenders(String name, String addresses) {
        this.name = name;
        // Curator has no default for retries. This is the policy of its "Getting Started".
        client = CuratorFrameworkFactory.newClient(addresses, new ExponentialBackoffRetry(1000, 3));
    }

    private void start() throws Exception {
        client.getConnectionStateListenable().addListener((unused, state) -> say("is " + state));
        client.start();
        LeaderLatch latch = new LeaderLatch(client, "/latch", name);
        latch.addListener(this);
        latch.start();
        new Thread(this::count).start();
    }

    private void count() {
        InterProcessMutex mutex = new InterProcessMutex(client, "/mutex");
        while (true) {
            try {
                mutex.acquire();
                say("locks");
                try {
                    String next = String.valueOf(Integer.parseInt(new String(client.getData().forPath("/counter"))) + 1);
                    Thread.sleep(20);
                    client.setData().forPath("/counter", next.getBytes());
                    say("wrote " + next);
                } finally {
                    say("unlocks");
                    mutex.release();
                }
            } catch (Exception error) {
                say("failed " + error);
            }
        }
    }

    @Override
    public void isLeader() {
        say("leads");
    }

    @Override
    public void notLeader() {
        say("resigns");
    }

    private void say(String event) {
        System.out.println(name + " " + event);
    }
}
