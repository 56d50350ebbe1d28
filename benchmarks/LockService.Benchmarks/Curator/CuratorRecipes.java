import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * The benchmark's Curator clients. The arguments are the connect string, the number of clients, the semaphore's limit and the longest wait
 * in milliseconds. Reads lines "client command", and responds to each with "client ok result" or "client error exception".
 *
 * <p>Each client has its own session, as separate processes would. ZooKeeper runs a session's requests in order, so on a shared session
 * one client's reads would wait for the other clients' writes. Each client also has its own thread, because threads own Curator's locks.
 */
public final class CuratorRecipes {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final CuratorFramework curator;
    private final int number;
    private final int permits;
    private final int waitMs;
    private AutoCloseable grant;

    private CuratorRecipes(int number, String connectString, int permits, int waitMs) {
        this.number = number;
        this.permits = permits;
        this.waitMs = waitMs;
        curator = CuratorFrameworkFactory.builder()
            .connectString(connectString)
            .retryPolicy(new ExponentialBackoffRetry(100, 5))
            // Otherwise Curator learns the servers' own addresses, and may leave its delayed link for a direct one.
            .ensembleTracker(false)
            .build();
    }

    public static void main(String[] args) throws Exception {
        List<CuratorRecipes> clients = new ArrayList<>();
        for (int number = 0; number < Integer.parseInt(args[1]); number++) {
            CuratorRecipes client = new CuratorRecipes(number, args[0], Integer.parseInt(args[2]), Integer.parseInt(args[3]));
            client.connect();
            clients.add(client);
        }

        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            CuratorRecipes client = clients.get(Integer.parseInt(words[0]));
            client.thread.execute(() -> client.respond(words[1]));
        }

        System.exit(0);
    }

    private static String describe() throws IOException {
        Properties pom = new Properties();
        try (InputStream in = Lease.class.getResourceAsStream("/META-INF/maven/org.apache.curator/curator-recipes/pom.properties")) {
            pom.load(in);
        }

        return "Curator " + pom.getProperty("version") + " on Java " + Runtime.version().feature();
    }

    private void connect() throws InterruptedException, TimeoutException {
        curator.start();
        requireInTime(curator.blockUntilConnected(waitMs, MILLISECONDS), "a connection to ZooKeeper");
    }

    private void respond(String command) {
        String response;
        try {
            response = "ok " + run(command);
        } catch (Throwable e) {
            // Includes errors such as a missing class: without a response, the benchmark would wait forever.
            response = "error " + e.toString().replace('\n', ' ');
        }

        System.out.println(number + " " + response);
    }

    private String run(String command) throws Exception {
        switch (command) {
            case "Permit" -> grant = acquirePermit();
            case "Leadership" -> grant = campaign();
            case "ReadLock" -> grant = acquire(new InterProcessReadWriteLock(curator, "/curator/lock").readLock());
            case "WriteLock" -> grant = acquire(new InterProcessReadWriteLock(curator, "/curator/lock").writeLock());
            case "Release" -> grant.close();
            case "Describe" -> {
                return describe();
            }
            default -> throw new IllegalArgumentException("Unknown command " + command);
        }

        return "";
    }

    private AutoCloseable acquirePermit() throws Exception {
        Lease lease = new InterProcessSemaphoreV2(curator, "/curator/semaphore", permits).acquire(waitMs, MILLISECONDS);
        requireInTime(lease != null, "a permit");
        return lease;
    }

    private AutoCloseable campaign() throws Exception {
        LeaderLatch latch = new LeaderLatch(curator, "/curator/election", "client-" + number);
        latch.start();
        requireInTime(latch.await(waitMs, MILLISECONDS), "the leadership");
        return latch;
    }

    private AutoCloseable acquire(InterProcessLock lock) throws Exception {
        requireInTime(lock.acquire(waitMs, MILLISECONDS), "the lock");
        return lock::release;
    }

    private void requireInTime(boolean succeeded, String awaited) throws TimeoutException {
        if (!succeeded) {
            throw new TimeoutException("Waited " + waitMs + " ms for " + awaited);
        }
    }
}
