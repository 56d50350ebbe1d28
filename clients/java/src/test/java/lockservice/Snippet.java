package lockservice;

import java.util.concurrent.ExecutorService;

/** The surroundings of a code block of the documentation that is not a whole program. */
public abstract class Snippet {
    protected LockServiceClient client;
    protected ExecutorService executor;
    Lease.Task<?> job;

    protected abstract void run() throws Exception;

    protected void writeReport(Lease lease) throws Exception {
        job.run(lease);
    }

    protected String buildReport(Lease lease) throws Exception {
        job.run(lease);
        return "report";
    }
}
