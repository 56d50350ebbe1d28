package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class ShutdownLogTest extends TestService {
    @Test
    void unreleasedLeaseIsReportedOnceWhetherOrNotAShutdownHookClosesTheClient() throws Exception {
        for (String closer : new String[] {"hook", "main"}) {
            String output = runJava(0, ForgetfulProgram.class.getName(), name + closer, closer);

            assertEquals(1, output.lines().filter(line -> line.contains("unreleased lease(s), on locks/" + name)).count(), output);
        }
    }

    static final class ForgetfulProgram {
        public static void main(String[] arguments) throws InterruptedException {
            Logger root = Logger.getLogger("");
            root.info("Started.");
            LockServiceClient client = LockServiceClient.create();
            client.lock(arguments[0]).acquire();
            if (arguments[1].equals("main")) {
                client.close();
                return;
            }
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                // The hooks run concurrently. Let that of java.util.logging win, as it usually does.
                while (root.getHandlers().length > 0) {
                    Thread.yield();
                }
                client.close();
            }));
        }
    }
}
