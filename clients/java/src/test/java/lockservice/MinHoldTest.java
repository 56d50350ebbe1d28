package lockservice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;

/** A plain release of a lock with a minimum hold time tells other clients that the job has run. */
class MinHoldTest {
    @Test
    void jobThatLostItsLeaseIsNotReleasedAsDone() throws Exception {
        assertLeftToExpire(LeaseLostException.class, lease -> lease.state.end(LeaseState.Status.LOST, "was not renewed in time"));
    }

    @Test
    void jobWhoseReopenFailedIsNotReleasedAsDone() throws Exception {
        assertLeftToExpire(ForbiddenException.class, Lease::reopen);
    }

    private static void assertLeftToExpire(Class<? extends Exception> failure, Lease.Task<RuntimeException> job) throws Exception {
        FakeService.Script script =
                request -> request.path().endsWith("/acquire") ? Reply.grant(3_600_000) : Reply.problem(403, "forbidden");
        try (FakeService service = new FakeService(script)) {
            try (LockServiceClient client = service.client().build()) {
                Lease lease = client.lock("job").withMinHold(Duration.ofHours(1)).acquire();
                assertThrows(failure, () -> lease.run(job));
            }

            assertEquals(List.of(), service.requestsTo("/leases/release"));
        }
    }
}
