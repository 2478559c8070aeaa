// Takes a lock with Curator again and again, and does a piece of work under it each time. A mutex also gives its fencing token.
//
// java -cp JARS CuratorSections ADDRESS PATH (mutex | write | read | latch) COUNT FILE

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.retry.ExponentialBackoffRetry;

public class CuratorSections {
    public static void main(String[] words) throws Exception {
        int left = Integer.parseInt(words[3]);
        while (left > 0) {
            try (CuratorFramework client = CuratorFrameworkFactory.newClient(words[0], new ExponentialBackoffRetry(100, 20))) {
                client.start();
                client.blockUntilConnected(60, TimeUnit.SECONDS);
                while (left > 0 && section(client, words[1], words[2], words[4])) {
                    left--;
                }
            }
        }
    }

    /**
     * Does a piece of work under the lock. Returns false if Curator has lost track of its znode: then a new session must try again.
     *
     * Curator 5.4 creates the znode in a loop that ends at the first success. If the connection is lost twice, the search for the znode
     * can be that success. The creation then gives null instead of a path or an error, and only the end of the session removes the znode.
     */
    private static boolean section(CuratorFramework client, String path, String kind, String file) throws Exception {
        if (kind.equals("latch")) {
            try (LeaderLatch latch = new LeaderLatch(client, path, "curator")) {
                latch.start();
                latch.await();
                work(file, "");
            }
            return true;
        }
        InterProcessReadWriteLock both = new InterProcessReadWriteLock(client, path);
        Mutex mutex = new Mutex(client, path);
        InterProcessMutex lock = switch (kind) {
            case "write" -> both.writeLock();
            case "read" -> both.readLock();
            default -> mutex;
        };
        try {
            lock.acquire();
        } catch (IllegalArgumentException error) {
            if ("Path cannot be null".equals(error.getMessage())) {
                return false;
            }
            throw error;
        }
        try {
            work(file, lock == mutex ? ":" + client.checkExists().forPath(mutex.node()).getCzxid() : "");
        } finally {
            lock.release();
        }
        return true;
    }

    private static class Mutex extends InterProcessMutex {
        Mutex(CuratorFramework client, String path) {
            super(client, path);
        }

        /** The znode of this client while it has the lock. */
        String node() {
            return getLockPath();
        }
    }

    /** Writes a line at the beginning of the work and one at its end. */
    private static void work(String file, String token) throws Exception {
        write(file, "+curator" + token + "\n");
        Thread.sleep(5);
        write(file, "-curator" + token + "\n");
    }

    private static void write(String file, String line) throws Exception {
        Files.writeString(Path.of(file), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
