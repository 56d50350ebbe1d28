import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.AtomicValue;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.curator.retry.RetryNTimes;

/** Runs Curator's recipes with two clients, and prints one result line per recipe. */
public final class CuratorRecipes {
    private static final int THREADS = 2;
    private static final int TIMES = 25;
    private static int held;
    private static int entered;

    public static void main(String[] args) throws Exception {
        try (CuratorFramework one = start(args[0]); CuratorFramework two = start(args[0])) {
            List<CuratorFramework> clients = List.of(one, two);
            System.out.println("lock " + lock(clients));
            System.out.println("counter " + count(clients));
            System.out.println("queue " + queue(clients));
            System.out.println("leader " + lead(one, two));
            System.out.println("cache " + cache(one, two));
        }
    }

    private static CuratorFramework start(String server) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(server, 30_000, 30_000, new ExponentialBackoffRetry(100, 5));
        client.start();
        return client;
    }

    private static String lock(List<CuratorFramework> clients) throws Exception {
        inParallel(clients, client -> {
            InterProcessMutex lock = new InterProcessMutex(client, "/curator/lock");
            for (int i = 0; i < TIMES; i++) {
                lock.acquire();
                if (++held != 1) {
                    throw new IllegalStateException("two hold the lock");
                }

                entered++;
                held--;
                lock.release();
            }
        });
        return String.valueOf(entered);
    }

    private static String count(List<CuratorFramework> clients) throws Exception {
        inParallel(clients, client -> {
            DistributedAtomicLong counter = new DistributedAtomicLong(client, "/curator/counter", new RetryNTimes(1_000, 1));
            for (int i = 0; i < TIMES; i++) {
                AtomicValue<Long> value = counter.increment();
                if (!value.succeeded()) {
                    throw new IllegalStateException("not counted");
                }
            }
        });
        return String.valueOf(new DistributedAtomicLong(clients.get(0), "/curator/counter", new RetryNTimes(1, 1)).get().postValue());
    }

    private static String queue(List<CuratorFramework> clients) throws Exception {
        List<Integer> taken = Collections.synchronizedList(new ArrayList<>());
        SimpleDistributedQueue in = new SimpleDistributedQueue(clients.get(0), "/curator/queue");
        SimpleDistributedQueue out = new SimpleDistributedQueue(clients.get(1), "/curator/queue");
        for (int i = 0; i < TIMES; i++) {
            in.offer(new byte[] {(byte) i});
        }

        for (int i = 0; i < TIMES; i++) {
            taken.add((int) out.take()[0]);
        }

        return taken.size() + " " + taken.equals(taken.stream().sorted().toList());
    }

    private static String lead(CuratorFramework one, CuratorFramework two) throws Exception {
        LeaderLatch second = new LeaderLatch(two, "/curator/leader");
        try (LeaderLatch first = new LeaderLatch(one, "/curator/leader")) {
            first.start();
            first.await();
            second.start();
            if (second.await(100, TimeUnit.MILLISECONDS)) {
                return "two at once";
            }
        }

        boolean leads = second.await(30, TimeUnit.SECONDS);
        second.close();
        return String.valueOf(leads);
    }

    private static String cache(CuratorFramework one, CuratorFramework two) throws Exception {
        CountDownLatch seen = new CountDownLatch(TIMES);
        one.create().creatingParentsIfNeeded().forPath("/curator/cached");
        try (CuratorCache cache = CuratorCache.build(one, "/curator/cached")) {
            cache.listenable().addListener(CuratorCacheListener.builder()
                .forCreates(node -> {
                    if (!node.getPath().equals("/curator/cached")) {
                        seen.countDown();
                    }
                }).build());
            cache.start();
            for (int i = 0; i < TIMES; i++) {
                two.create().forPath("/curator/cached/" + i);
            }

            return String.valueOf(seen.await(30, TimeUnit.SECONDS));
        }
    }

    private interface Work {
        void with(CuratorFramework client) throws Exception;
    }

    private static void inParallel(List<CuratorFramework> clients, Work work) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Callable<Void>> calls = new ArrayList<>();
        for (CuratorFramework client : clients) {
            for (int i = 0; i < THREADS; i++) {
                calls.add(() -> {
                    work.with(client);
                    return null;
                });
            }
        }

        for (Future<Void> done : threads.invokeAll(calls)) {
            done.get();
        }

        threads.shutdown();
    }
}
