using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Callers that wait, and whose machines may have gone without a word.</summary>
public sealed class SuspectedCallerTests
{
    /// <summary>Longer than all leases in these tests: what was granted to nobody would have ended and been granted to the next one meanwhile.</summary>
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(1);

    public static TheoryData<string> Kinds => ["lock", "lock under a key", "several locks", "permits", "lead", "task of the loader"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_caller_that_may_have_gone_is_granted_nothing_keeps_its_place_and_holds_nobody_up(string kind) =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            string held = await AcquireAsync(instance, kind, "holder", null, default);
            var liveness = new CallerLiveness();
            Task<string> silent = AcquireAsync(instance, kind, "silent", liveness, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            Task<string> next = AcquireAsync(instance, kind, "next", null, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(100));

            liveness.IsSuspected = true;
            TimeSpan released = site.Now;
            await ReleaseAsync(instance, kind, held);
            held = await next;
            site.AssertTook(released, TimeSpan.Zero);
            Task<string> last = AcquireAsync(instance, kind, "last", null, default);
            await site.PassAsync(s_long);

            Assert.False(silent.IsCompleted);
            liveness.IsSuspected = false;
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            await ReleaseAsync(instance, kind, held);
            held = await silent;
            Assert.False(last.IsCompleted);
            await ReleaseAsync(instance, kind, held);
            await last;
        });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Callers_that_have_gone_hold_nothing_up_once_their_connections_have_ended(string kind) =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            string held = await AcquireAsync(instance, kind, "holder", null, default);
            var liveness = new CallerLiveness();
            using var connection = new CancellationTokenSource();
            Task<string>[] gone =
            [
                .. Enumerable.Range(0, 4).Select(i => AcquireAsync(instance, kind, $"gone{i}", liveness, connection.Token)),
            ];
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            liveness.IsSuspected = true;
            await ReleaseAsync(instance, kind, held);
            await site.PassAsync(s_long);

            TimeSpan ended = site.Now;
            await connection.CancelAsync();
            await AcquireAsync(instance, kind, "next", null, default);

            site.AssertTook(ended, TimeSpan.Zero);
            await Task.WhenAll(gone.Select(one => Assert.ThrowsAnyAsync<OperationCanceledException>(() => one)));
        });

    [Fact]
    public Task A_message_goes_past_consumers_that_may_have_gone_and_that_does_not_count_as_a_delivery() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, default);
            var liveness = new CallerLiveness();
            Task<IReadOnlyList<LeasedMessage>>[] silent =
            [
                .. Enumerable.Range(0, 4).Select(_ => queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(5), s_ttl, null, default, liveness)),
            ];
            await site.PassAsync(TimeSpan.FromSeconds(1));
            liveness.IsSuspected = true;
            await queues.EnqueueAsync("q", QueueTests.Bodies(1, 2), default);
            await site.PassAsync(s_long);

            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(5), s_ttl, null, default));

            Assert.Equal((1, 1), (QueueTests.Number(first), first.DeliveryCount));
            Assert.DoesNotContain(silent, one => one.IsCompleted);
            liveness.IsSuspected = false;
            LeasedMessage second = Assert.Single(await await Task.WhenAny(silent));
            Assert.Equal((2, 1), (QueueTests.Number(second), second.DeliveryCount));
        });

    /// <returns>The lease.</returns>
    private static async Task<string> AcquireAsync(
        Coordination instance,
        string kind,
        string owner,
        CallerLiveness? liveness,
        CancellationToken cancellation
    )
    {
        var options = new AcquireOptions
        {
            Owner = owner,
            Ttl = TimeSpan.FromMinutes(10),
            Wait = TimeSpan.FromMinutes(10),
            Liveness = liveness,
        };
        if (liveness is not null)
        {
            options = options with { Ttl = s_ttl };
        }

        switch (kind)
        {
            case "lock":
                return Assert.IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("x", options, cancellation)).Grant.LeaseId;
            case "lock under a key":
                options = options with { Key = new KeyedRequest("test", owner, new byte[32]) };
                return Assert.IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("x", options, cancellation)).Grant.LeaseId;
            case "several locks":
                LockMember[] members = [new("x", LockMode.Exclusive), new("y", LockMode.Exclusive)];
                return Assert
                    .IsType<AcquireResult.Granted>(await instance.MultiLocks.AcquireAsync(members, options, cancellation))
                    .Grant.LeaseId;
            case "permits":
                var permits = new PermitOptions
                {
                    Owner = owner,
                    Limit = 1,
                    Ttl = options.Ttl,
                    Wait = options.Wait,
                    Liveness = liveness,
                };
                return Assert
                    .IsType<PermitResult.Granted>(await instance.Semaphores.AcquireAsync("x", permits, cancellation))
                    .Grant.LeaseId;
            case "lead":
                var campaign = new CampaignOptions
                {
                    Candidate = owner,
                    Ttl = options.Ttl,
                    Wait = options.Wait,
                    Liveness = liveness,
                };
                return Assert
                    .IsType<CampaignResult.Elected>(await instance.Elections.CampaignAsync("x", campaign, cancellation))
                    .Leadership.LeaseId;
            default:
                return Assert.IsType<OnceResult.Loader>(await instance.Once.GetAsync("x", options, cancellation)).Grant.LeaseId;
        }
    }

    private static async Task ReleaseAsync(Coordination instance, string kind, string lease) =>
        Assert.True(
            await (
                kind switch
                {
                    "several locks" => instance.MultiLocks.ReleaseAsync(lease, null),
                    "permits" => instance.Semaphores.ReleaseAsync("x", lease, null),
                    "lead" => instance.Elections.ResignAsync("x", lease, null, null),
                    "task of the loader" => instance.Once.ReleaseAsync("x", lease, null),
                    _ => instance.Locks.ReleaseAsync("x", lease, null),
                }
            )
        );
}
