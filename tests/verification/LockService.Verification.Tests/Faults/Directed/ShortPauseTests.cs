using System.Globalization;
using System.Net;
using LockService.Testing;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>Freezes ZooKeeper for 1.5 s while 300 holders renew, and resend their late renewals, as the libraries do with a TTL of 5 s.</summary>
[Trait("Category", "Integration")]
public sealed class ShortPauseTests(ITestOutputHelper output)
{
    private const int Holders = 300;

    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1.5);
    private static readonly TimeProvider s_clock = TimeProvider.System;

    /// <summary>The leases outlast any stall of the machine, so this only counts transactions.</summary>
    [Fact]
    public async Task Resent_renewals_do_not_fail_a_transaction_for_each_lease()
    {
        (_, long resends) = await RunAsync(TimeSpan.FromMinutes(10));

        Assert.InRange(resends, 0, Holders / 10);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Leases_of_5s_survive_the_pause()
    {
        (int lost, _) = await RunAsync(s_ttl);

        Assert.Equal(0, lost);
    }

    private async Task<(int Lost, long Resends)> RunAsync(TimeSpan storedTtl)
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(server.ConnectString);
        await service.ReadyAsync();
        var caller = new ServiceCaller([service.Http]);
        using var stop = new CancellationTokenSource();
        List<Task<bool>> holders = [];
        for (int i = 0; i < Holders; i++)
        {
            long sentAt = s_clock.GetTimestamp();
            Reply? grant = await caller.PostAsync(0, $"/v1/locks/lock-{i}/acquire", new { ttlMs = (long)storedTtl.TotalMilliseconds });
            Assert.Equal(HttpStatusCode.OK, grant?.Status);
            holders.Add(new Holder(caller, grant!.Text("leaseId"), sentAt).HoldAsync(stop.Token));
        }

        long resendsBefore = await ReadResendsAsync(service);
        await server.FreezeAsync();
        await Task.Delay(s_pause, s_clock);
        await server.ThawAsync();
        stop.CancelAfter(s_ttl);

        int lost = (await Task.WhenAll(holders)).Count(isKept => !isKept);
        long resends = await ReadResendsAsync(service) - resendsBefore;
        output.WriteLine($"{lost} holders reached their deadline, and {resends} batches were resent.");
        Assert.Empty(caller.Unexpected);
        return (lost, resends);
    }

    private static async Task<long> ReadResendsAsync(ServiceProcess service)
    {
        string metrics = await service.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        string[] series = [.. metrics.Split('\n').Where(line => line.StartsWith("lockservice_commit_resends", StringComparison.Ordinal))];
        Assert.NotEmpty(series);
        return series.Sum(line => long.Parse(line[(line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture));
    }

    /// <summary>Follows rule 7 of clients/README.md, but continues to renew after its deadline.</summary>
    private sealed class Holder(ServiceCaller caller, string leaseId, long acquiredAt)
    {
        private readonly Lock _gate = new();
        private long _validFrom = acquiredAt;

        private TimeSpan Age => s_clock.GetElapsedTime(Volatile.Read(ref _validFrom));

        /// <returns>Whether a renewal has always succeeded within four fifths of the TTL.</returns>
        internal async Task<bool> HoldAsync(CancellationToken stop)
        {
            List<Task<bool>> renewals = [];
            while (!stop.IsCancellationRequested)
            {
                TimeSpan delay = (s_ttl / 3) - Age;
                if (delay <= TimeSpan.Zero)
                {
                    renewals.Add(RenewAsync());
                    delay = s_ttl / 12;
                }

                await Task.Delay(delay + TimeSpan.FromMilliseconds(1), s_clock, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            bool isValid = Age < s_ttl * 0.8;
            bool[] wereInTime = await Task.WhenAll(renewals);
            return isValid && Array.TrueForAll(wereInTime, wasInTime => wasInTime);
        }

        /// <returns>Whether the lease was still valid when the response arrived.</returns>
        private async Task<bool> RenewAsync()
        {
            long sentAt = s_clock.GetTimestamp();
            Reply? reply = await caller.PostAsync(0, "/v1/leases/renew", new { leaseIds = new[] { leaseId } });
            lock (_gate)
            {
                bool isValid = Age < s_ttl * 0.8;
                if (reply?.Status == HttpStatusCode.OK && reply.Body.GetProperty("lost").GetArrayLength() == 0)
                {
                    Volatile.Write(ref _validFrom, Math.Max(_validFrom, sentAt));
                }

                return isValid;
            }
        }
    }
}
