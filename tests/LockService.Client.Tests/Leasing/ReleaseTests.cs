using System.Net;
using LockService.Client.Leasing;
using LockService.Contracts.Leases;
using LockService.Contracts.Preview.Transactions;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Client.Tests.Leasing;

/// <summary>What a handle reports after its holder has ended the lease.</summary>
public sealed class ReleaseTests
{
    [Fact]
    public async Task Lost_lock_is_released()
    {
        using FakeService service = RespondWith(Grant(), new HttpResponseMessage());
        await using LockServiceClient client = service.NewClient();
        await using (LockHandle held = await client.Locks.AcquireAsync("a"))
        {
            // As after failed renewals, the service would still accept a release.
            held.Lease.Lose();
        }

        Assert.Contains(service.Addresses, address => address.AbsolutePath == "/v1/leases/release");
    }

    [Theory]
    [InlineData(HttpStatusCode.ServiceUnavailable, 1)]
    [InlineData(HttpStatusCode.GatewayTimeout, 0)]
    public async Task Retried_release_logs_a_loss_only_if_its_first_attempt_was_not_applied(HttpStatusCode first, int warnings)
    {
        using FakeService service = RespondWith(
            Grant(),
            FakeService.Error(first, "failed"),
            FakeService.Ok(new ReleaseLeasesReply(0, ["id"]))
        );
        var logger = new FakeLogger<LockServiceClient>();

        await using (LockServiceClient client = service.NewClient(logger: logger))
        {
            await client.Locks.WithLockAsync("a", (_, _) => Task.CompletedTask);
        }

        Assert.Equal(warnings, logger.Collector.GetSnapshot().Count(line => line.Id.Name == LeaseService.LostEvent));
    }

    [Fact]
    public async Task Released_lease_is_not_reported_as_lost_after_its_deadline()
    {
        using FakeService service = RespondWith(new HttpResponseMessage());
        await using LockServiceClient client = service.NewClient();
        var clock = new FakeTimeProvider();
        var ttl = TimeSpan.FromHours(1);
        using var lease = new Lease("id", clock.GetTimestamp(), ttl, TimeSpan.Zero, clock);
        var held = new LockHandle(client.Leases, lease, 1, ttl, "a");
        await held.DisposeAsync();

        clock.Advance(2 * ttl);

        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Partition_work_stops_when_a_transaction_releases_the_membership_while_the_assignment_poll_hangs()
    {
        using FakeService service = RespondWith(Grant(), FakeService.Ok(new TransactionReply(true, [])));
        await using LockServiceClient client = service.NewClient();
        await using MemberHandle member = await client.Groups.JoinAsync("a", "ann");
        Task sharing = member.ShareWorkAsync(1, (_, _) => Task.CompletedTask);

        await client.Transactions.RunAsync(new() { Then = [new() { Release = new() { LeaseId = member.LeaseId } }] });

        await Assert.ThrowsAsync<LeaseLostException>(() => Eventually.CompletesAsync("the work stops", sharing));
    }

    [Fact]
    public async Task A_callback_that_blocks_does_not_prevent_the_disposal_of_the_client()
    {
        using FakeService service = RespondWith(Grant(), new HttpResponseMessage());
        LockServiceClient client = service.NewClient();
        LockHandle held = await client.Locks.AcquireAsync("a");
        using var resume = new ManualResetEventSlim();
        held.Lost.Register(resume.Wait);

        await Eventually.CompletesAsync(
            "the client is disposed",
            Task.WhenAll(client.DisposeAsync().AsTask(), held.DisposeAsync().AsTask())
        );

        resume.Set();
        Assert.Contains(service.Addresses, address => address.AbsolutePath == "/v1/leases/release");
    }

    private static HttpResponseMessage Grant() =>
        new() { Content = new StringContent("""{"name":"a","leaseId":"id","fencingToken":1,"ttlMs":3600000}""") };

    /// <summary>Returns the responses in order. The revocation stream and assignment polls get no response.</summary>
    private static FakeService RespondWith(params HttpResponseMessage[] responses)
    {
        var remaining = new Queue<HttpResponseMessage>(responses);
        return new FakeService
        {
            Next = (request, cancellationToken) =>
                request.RequestUri!.Segments[^1] is "revoked" or "assignment"
                    ? FakeService.HangAsync(cancellationToken)
                    : Task.FromResult(remaining.Dequeue()),
        };
    }
}
