import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Acquires a lock, runs a command (the job) while renewing the lease, and releases the lock when the job exits.
 *
 * <pre>java HoldLock.java LOCK COMMAND [ARGUMENT...]</pre>
 *
 * Set LOCKSERVICE_URL to the service's address, and LOCKSERVICE_KEY if it requires an API key. Needs Java 17 and bash 3.2 or later.
 * README.md in this directory lists the limitations.
 */
public final class HoldLock {
    /**
     * A watchdog script. It runs the command "$2"... in a new process group, and stops that group after $1 seconds. Each line on standard
     * input is a heartbeat that sets a new timeout in seconds. End of input stops the group at once, which covers a crash of this JVM.
     */
    private static final String WATCHDOG = """
          trap : HUP INT TERM
          set -m
          seconds=$1; shift
          "$@" < /dev/null & job=$!
          exec 2> /dev/null
          { while read -r -t "$seconds" seconds; do :; done; kill -TERM -- -$job; sleep 5; kill -KILL -- -$job; } & watch=$!
          while wait $job; status=$?; kill -0 $job; do :; done
          kill -KILL -- -$job -$watch
          exit $status""";

    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static String url =
        System.getenv().getOrDefault("LOCKSERVICE_URL", "http://localhost:8080").replaceFirst("/$", "") + "/v1/locks/";
    private static String lease;
    private static Process watchdog;
    private static boolean exiting;

    public static void main(String[] arguments) throws Exception {
        if (arguments.length < 2) {
            System.err.println("Usage: java HoldLock.java LOCK COMMAND [ARGUMENT...]");
            System.exit(64);
        }

        url += URLEncoder.encode(arguments[0], StandardCharsets.UTF_8).replace("+", "%20");
        long timeout = 0;
        try {
            String owner = System.getenv().getOrDefault("HOSTNAME", System.getProperty("user.name"));
            String response = call("acquire", "{\"owner\":\"" + owner + "\",\"ttlMs\":30000,\"waitMs\":60000}", 70);
            Matcher id = Pattern.compile("\"leaseId\":\"[^\"]*\"").matcher(response);
            id.find();
            lease = "{" + id.group() + "}";
            // The hook runs on a normal exit and on SIGTERM, even if the job has not started yet.
            Runtime.getRuntime().addShutdownHook(new Thread(HoldLock::finish));
            // The lock was granted at an unknown moment during the wait. Renew once to get a known start of the lease.
            timeout = renew();
        } catch (IOException e) {
            System.err.println("Could not acquire the lock: " + e);
            System.exit(75);
        }

        List<String> command = new ArrayList<>(List.of("bash", "-c", WATCHDOG, "watchdog", String.valueOf(timeout)));
        command.addAll(List.of(arguments).subList(1, arguments.length));
        synchronized (HTTP) {
            if (exiting) {
                return;
            }

            watchdog = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        }

        Thread renewer = new Thread(() -> keepRenewing(watchdog));
        renewer.setDaemon(true);
        renewer.start();
        System.exit(watchdog.waitFor());
    }

    private static String call(String operation, String body, int seconds) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + "/" + operation)).timeout(Duration.ofSeconds(seconds))
            .header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(body));
        if (System.getenv("LOCKSERVICE_KEY") != null) {
            request.header("Authorization", "Bearer " + System.getenv("LOCKSERVICE_KEY"));
        }

        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 400) {
            throw new IOException(response.body());
        }

        return response.body();
    }

    /**
     * Renews the lease and returns how many seconds the job may keep running. The lease lasts 30 s from when the request was sent. The job
     * gets SIGTERM after 20 s and SIGKILL 5 s later.
     */
    private static long renew() throws IOException, InterruptedException {
        long sent = System.nanoTime();
        call("renew", lease, 5);
        return 20 - Duration.ofNanos(System.nanoTime() - sent).toSeconds() - 1;
    }

    private static void keepRenewing(Process watchdog) {
        OutputStream heartbeats = watchdog.getOutputStream();
        int pause = 10;
        while (watchdog.isAlive()) {
            try {
                Thread.sleep(pause * 1000L);
                heartbeats.write((renew() + "\n").getBytes());
                heartbeats.flush();
                pause = 10;
            } catch (IOException e) {
                // The renewal failed, or the job has just exited. If renewals keep failing, the watchdog stops the job.
                pause = 1;
                if (String.valueOf(e.getMessage()).contains("\"lease-lost\"")) {
                    System.err.println("The lock was lost. Stopping the job.");
                    close(heartbeats);
                    return;
                }
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private static void finish() {
        synchronized (HTTP) {
            exiting = true;
        }

        try {
            if (watchdog != null) {
                close(watchdog.getOutputStream());
                watchdog.waitFor();
            }

            call("release", lease, 5);
        } catch (IOException | InterruptedException e) {
            System.err.println("Could not release the lock: " + e + ". Its lease expires within 30 s.");
        }
    }

    private static void close(OutputStream heartbeats) {
        try {
            heartbeats.close();
        } catch (IOException e) {
            // The job has already exited.
        }
    }
}
