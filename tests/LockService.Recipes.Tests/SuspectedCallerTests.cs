using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>
/// Tests how the recipes treat a waiting client that is suspected to be dead, because its host has stopped responding
/// (<see cref="CallerLiveness"/>).
/// </summary>
public sealed class SuspectedCallerTests
{
    /// <summary>
    /// Longer than all TTLs in these tests, so that a lease wrongly granted to a silent client would have expired by then.
    /// </summary>
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(1);

    public static TheoryData<string> Kinds => ["lock", "keyed lock", "permits", "lead", "once loader"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Suspected_waiter_is_skipped_but_keeps_its_queue_position(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            string held = await AcquireAsync(instance, kind, "holder", null, default);
            var liveness = new CallerLiveness();
            Task<string> silent = AcquireAsync(instance, kind, "silent", liveness, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            Task<string> next = AcquireAsync(instance, kind, "next", null, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));

            liveness.IsSuspected = true;
            TimeSpan released = cluster.Now;
            await ReleaseAsync(instance, kind, held);
            held = await next;
            cluster.AssertTook(released, TimeSpan.Zero);
            Task<string> last = AcquireAsync(instance, kind, "last", null, default);
            await cluster.PassAsync(s_long);

            Assert.False(silent.IsCompleted);
            liveness.IsSuspected = false;
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            await ReleaseAsync(instance, kind, held);
            held = await silent;
            Assert.False(last.IsCompleted);
            await ReleaseAsync(instance, kind, held);
            await last;
        });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task Suspected_waiters_block_nothing_after_their_connections_close(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            string held = await AcquireAsync(instance, kind, "holder", null, default);
            var liveness = new CallerLiveness();
            using var connection = new CancellationTokenSource();
            Task<string>[] gone =
            [
                .. Enumerable.Range(0, 4).Select(i => AcquireAsync(instance, kind, $"gone{i}", liveness, connection.Token)),
            ];
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            liveness.IsSuspected = true;
            await ReleaseAsync(instance, kind, held);
            await cluster.PassAsync(s_long);

            TimeSpan ended = cluster.Now;
            await connection.CancelAsync();
            await AcquireAsync(instance, kind, "next", null, default);

            cluster.AssertTook(ended, TimeSpan.Zero);
            await Task.WhenAll(gone.Select(request => Assert.ThrowsAnyAsync<OperationCanceledException>(() => request)));
        });

    [Fact]
    public Task Message_skips_suspected_consumers_without_counting_a_delivery() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, default);
            var liveness = new CallerLiveness();
            Task<IReadOnlyList<LeasedMessage>>[] silent =
            [
                .. Enumerable.Range(0, 4).Select(_ => queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(5), s_ttl, null, default, liveness)),
            ];
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            liveness.IsSuspected = true;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), default);
            await cluster.PassAsync(s_long);

            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(5), s_ttl, null, default));

            Assert.Equal((1, 1), (TestMessages.Number(first), first.DeliveryCount));
            Assert.DoesNotContain(silent, request => request.IsCompleted);
            liveness.IsSuspected = false;
            LeasedMessage second = Assert.Single(await await Task.WhenAny(silent));
            Assert.Equal((2, 1), (TestMessages.Number(second), second.DeliveryCount));
        });

    /// <returns>The lease id.</returns>
    private static async Task<string> AcquireAsync(
        CoordinationInstance instance,
        string kind,
        string owner,
        CallerLiveness? liveness,
        CancellationToken cancellationToken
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
                return Assert
                    .IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("x", options, cancellationToken))
                    .Grant.LeaseId;
            case "keyed lock":
                options = options with { Key = new KeyedRequest("test", owner, new byte[32]) };
                return Assert
                    .IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("x", options, cancellationToken))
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
                    .IsType<PermitResult.Granted>(await instance.Semaphores.AcquireAsync("x", permits, cancellationToken))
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
                    .IsType<CampaignResult.Elected>(await instance.Elections.CampaignAsync("x", campaign, cancellationToken))
                    .Leadership.LeaseId;
            default:
                return Assert.IsType<OnceResult.Loader>(await instance.Once.GetAsync("x", options, cancellationToken)).Grant.LeaseId;
        }
    }

    private static async Task ReleaseAsync(CoordinationInstance instance, string kind, string lease) =>
        Assert.True(
            await (
                kind switch
                {
                    "permits" => instance.Semaphores.ReleaseAsync("x", lease),
                    "lead" => instance.Elections.ResignAsync("x", lease),
                    "once loader" => instance.Once.ReleaseAsync("x", lease),
                    _ => instance.Locks.ReleaseAsync("x", lease),
                }
            )
        );
}
