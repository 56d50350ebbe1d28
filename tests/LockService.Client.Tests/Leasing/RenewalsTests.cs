using LockService.Client.Leasing;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Client.Tests.Leasing;

/// <summary>The scheduling of renewals.</summary>
public sealed class RenewalsTests
{
    [Fact]
    public async Task Handle_that_the_application_no_longer_references_is_still_renewed()
    {
        using var service = new FakeService();
        service.Next = (request, cancellationToken) =>
            request.RequestUri!.Segments[^1] == "acquire"
                ? Task.FromResult(new HttpResponseMessage { Content = new StringContent("""{"leaseId":"id","ttlMs":30000}""") })
                : FakeService.HangAsync(cancellationToken);

        // Not disposed, because disposal would wait for the handle.
        var client = new FakeTimeClient(new LockServiceOptions { Handler = service });
        await Task.Run(async () => _ = (await client.Locks.AcquireAsync("only-instance")).FencingToken);
        await Task.Yield();
        GC.Collect();

        client.Clock.Advance(TimeSpan.FromSeconds(11));

        await Eventually.TrueAsync("a renewal is sent", () => service.Addresses.Any(address => address.Segments[^1] == "renew"));
    }

    [Fact]
    public async Task Hung_renewal_does_not_delay_the_next_attempt()
    {
        var clock = new FakeTimeProvider();
        var ttl = TimeSpan.FromHours(1);
        int requests = 0;
        var renewals = new Renewals(RenewAsync, 1_000, clock, NullLogger.Instance);
        using var lease = new Lease("id", clock.GetTimestamp(), ttl, TimeSpan.Zero, clock);

        renewals.Add(lease, ttl);

        // The renewal is due after a third of the TTL, and its resend a twelfth later.
        clock.Advance(ttl * 0.35);
        clock.Advance(ttl * 0.1);

        await Eventually.TrueAsync("the second request has renewed it", () => requests == 2 && lease.Remaining > ttl * 0.7);

        async Task<IReadOnlyDictionary<string, TimeSpan?>> RenewAsync(string[] ids, long resendAt, CancellationToken cancellationToken)
        {
            if (Interlocked.Increment(ref requests) == 1)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
            }

            return ids.ToDictionary(id => id, _ => (TimeSpan?)ttl);
        }
    }

    [Fact]
    public async Task Renewals_continue_after_an_error_in_the_timer_callback()
    {
        var renewed = new TaskCompletionSource();
        var ttl = TimeSpan.FromHours(1);
        var renewals = new Renewals(RenewAsync, 1_000, new FailingClock(), NullLogger.Instance);
        using var lease = new Lease("id", LeaseClock.Instance.GetTimestamp(), ttl / 2, TimeSpan.Zero, LeaseClock.Instance);

        renewals.Add(lease, ttl);

        await Eventually.CompletesAsync("the lease is renewed", renewed.Task);

        Task<IReadOnlyDictionary<string, TimeSpan?>> RenewAsync(string[] ids, long resendAt, CancellationToken cancellationToken)
        {
            renewed.TrySetResult();
            return Task.FromResult<IReadOnlyDictionary<string, TimeSpan?>>(ids.ToDictionary(id => id, _ => (TimeSpan?)ttl));
        }
    }

    [Fact]
    public void Short_lease_and_foreign_revocations_do_not_read_the_clock_for_each_other_lease()
    {
        var clock = new CountingClock();
        var renewals = new Renewals(RenewAsync, 1_000, clock, NullLogger.Instance);
        TimeSpan[] ttls = [TimeSpan.FromMinutes(1), .. Enumerable.Repeat(TimeSpan.FromHours(1), 1_000)];
        Lease[] leases = Array.ConvertAll(ttls, ttl => new Lease("id", clock.GetTimestamp(), ttl, TimeSpan.Zero, clock));
        leases.Zip(ttls).ToList().ForEach(pair => renewals.Add(pair.First, pair.Second));
        int before = clock.Reads;

        clock.Advance(TimeSpan.FromSeconds(21));
        renewals.RenewNow(fencingToken: 17);

        Assert.InRange(clock.Reads - before, 1, 100);
        Assert.True(leases[0].Remaining > TimeSpan.FromSeconds(50));
        Array.ForEach(leases, lease => lease.Dispose());

        static Task<IReadOnlyDictionary<string, TimeSpan?>> RenewAsync(string[] ids, long resendAt, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyDictionary<string, TimeSpan?>>(ids.ToDictionary(id => id, _ => (TimeSpan?)TimeSpan.FromMinutes(1)));
    }

    private sealed class CountingClock : FakeTimeProvider
    {
        internal int Reads { get; private set; }

        public override long GetTimestamp()
        {
            Reads++;
            return base.GetTimestamp();
        }
    }

    /// <summary>Throws when it is read during the first timer callback.</summary>
    private sealed class FailingClock : TimeProvider
    {
        private int _callbacks;

        public override long GetTimestamp() =>
            Volatile.Read(ref _callbacks) == 1 ? throw new InsufficientMemoryException() : base.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(
                _ =>
                {
                    Interlocked.Increment(ref _callbacks);
                    callback(state);
                },
                null,
                dueTime,
                period
            );
    }
}
