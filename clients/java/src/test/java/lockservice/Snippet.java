package lockservice;

/** The surroundings of a code block of the documentation that is not a whole program. */
public abstract class Snippet {
    protected LockServiceClient client;
    Lease.Task<?> job;

    protected abstract void run() throws Exception;

    protected void writeReport(Lease lease) throws Exception {
        job.run(lease);
    }
}
