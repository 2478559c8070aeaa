// The side of Curator in test_exchanges.py: it reads a task in each line, such as `put /a simple x`, and prints its result.
//
// java -cp JARS CuratorExchanges ADDRESS

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

public class CuratorExchanges {
    private static CuratorFramework client;
    /** What is held at each path. */
    private static final Map<String, AutoCloseable> held = new HashMap<>();
    private static final Map<String, GroupMember> groups = new HashMap<>();
    private static final Map<String, DistributedDoubleBarrier> members = new HashMap<>();
    private static final Map<String, ServiceDiscovery<String>> registries = new HashMap<>();

    public static void main(String[] words) throws Exception {
        client = CuratorFrameworkFactory.newClient(words[0], new ExponentialBackoffRetry(100, 20));
        client.start();
        BufferedReader tasks = new BufferedReader(new InputStreamReader(System.in));
        for (String line = tasks.readLine(); line != null; line = tasks.readLine()) {
            String result;
            try {
                catchUp();
                result = perform(line.split(" "));
            } catch (Exception error) {
                result = error.toString();
            }
            System.out.println("= " + result);
        }
        System.exit(0);
    }

    /** Curator's recipes read without a sync, and the partner may have written at another server. */
    private static void catchUp() throws Exception {
        CountDownLatch done = new CountDownLatch(1);
        client.sync().inBackground((sender, event) -> done.countDown()).forPath("/");
        done.await();
    }

    private static String perform(String[] words) throws Exception {
        String path = words[1];
        String word = words.length > 2 ? words[2] : "";
        switch (words[0]) {
            case "take": return take(path, word, 30_000);
            case "try": return take(path, word, 100);
            case "free": held.remove(path).close(); break;
            case "join":
                groups.put(path, new GroupMember(client, path, word));
                groups.get(path).start();
                break;
            case "leave": groups.remove(path).close(); break;
            case "members":
                return until(() -> String.join(",", new TreeSet<>(groups.get(path).getCurrentMembers().keySet())), word);
            case "register":
                registry(path).registerService(ServiceInstance.<String>builder().name("shop").id(word).address("host-" + word).port(80)
                    .payload("from-" + word).build());
                break;
            case "instances": return until(() -> instances(path), word);
            case "add":
                if (word.equals("long")) {
                    return "" + new DistributedAtomicLong(client, path, new ExponentialBackoffRetry(10, 20)).add(Long.valueOf(words[3])).postValue();
                }
                try (SharedCount count = new SharedCount(client, path, 0)) {
                    count.start();
                    while (!count.trySetCount(count.getVersionedValue(), count.getCount() + Integer.parseInt(words[3]))) { }
                    return "" + count.getCount();
                }
            case "put": queue(path).offer(words[3].getBytes()); break;
            case "get": return new String(queue(path).take());
            case "close": new DistributedBarrier(client, path).setBarrier(); break;
            case "open": new DistributedBarrier(client, path).removeBarrier(); break;
            case "peek": return answer(new DistributedBarrier(client, path).waitOnBarrier(100, TimeUnit.MILLISECONDS));
            case "pass": return answer(new DistributedBarrier(client, path).waitOnBarrier(30, TimeUnit.SECONDS));
            case "enter":
                members.put(path, new DistributedDoubleBarrier(client, path, Integer.parseInt(word)));
                return answer(members.get(path).enter(30, TimeUnit.SECONDS));
            case "exit": return answer(members.remove(path).leave(30, TimeUnit.SECONDS));
            default: return "unknown task";
        }
        return "yes";
    }

    private static String answer(boolean isDone) {
        return isDone ? "yes" : "no";
    }

    private interface Reading {
        String read() throws Exception;
    }

    /** Waits until the reading has this result. */
    private static String until(Reading reading, String expected) throws Exception {
        for (int round = 0; round < 3000; round++) {
            if (reading.read().equals(expected)) return "yes";
            Thread.sleep(10);
        }
        return reading.read();
    }

    private static String take(String path, String kind, long limit) throws Exception {
        switch (kind) {
            case "latch":
                LeaderLatch latch = new LeaderLatch(client, path);
                latch.start();
                if (!latch.await(limit, TimeUnit.MILLISECONDS)) {
                    latch.close();
                    return "no";
                }
                held.put(path, latch);
                return "yes";
            case "selector": return lead(path, limit);
            default:
                InterProcessReadWriteLock both = new InterProcessReadWriteLock(client, path);
                InterProcessMutex lock = kind.equals("read") ? both.readLock() : both.writeLock();
                if (!lock.acquire(limit, TimeUnit.MILLISECONDS)) return "no";
                held.put(path, lock::release);
                return "yes";
        }
    }

    private static String lead(String path, long limit) throws Exception {
        CountDownLatch begin = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        LeaderSelector selector = new LeaderSelector(client, path, new LeaderSelectorListenerAdapter() {
            @Override public void takeLeadership(CuratorFramework client) throws Exception {
                begin.countDown();
                end.await();
            }
        });
        selector.start();
        if (!begin.await(limit, TimeUnit.MILLISECONDS)) {
            selector.close();
            return "no";
        }
        held.put(path, end::countDown);
        return "yes";
    }

    private static SimpleDistributedQueue queue(String path) {
        return new SimpleDistributedQueue(client, path);
    }

    private static ServiceDiscovery<String> registry(String path) throws Exception {
        if (!registries.containsKey(path)) {
            registries.put(path, ServiceDiscoveryBuilder.builder(String.class).client(client).basePath(path).build());
            registries.get(path).start();
        }
        return registries.get(path);
    }

    private static String instances(String path) throws Exception {
        List<String> found = new ArrayList<>();
        for (ServiceInstance<String> each : registry(path).queryForInstances("shop")) {
            found.add(each.getId() + "@" + each.getAddress() + ":" + each.getPort() + "=" + each.getPayload());
        }
        return String.join(",", new TreeSet<>(found));
    }
}
