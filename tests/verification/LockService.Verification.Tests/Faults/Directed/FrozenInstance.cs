using System.Globalization;
using System.Net;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>
/// Freezes an instance while the reply to its increment is in flight. Meanwhile the counter is deleted, its tombstone is removed, and it is
/// re-created with the same znode version. When the instance resumes, the version that it remembers matches a different counter (the ABA
/// problem), and it must not overwrite that counter.
/// </summary>
/// <param name="cluster">The cluster. Other faults may be active.</param>
/// <param name="sleeper">The instance to freeze, which nothing else uses.</param>
/// <param name="others">Sends requests to the other instances.</param>
internal sealed class FrozenInstance(FaultCluster cluster, Instance sleeper, Requests others)
{
    private const string Counters = "/lockservice/counters";
    private const long Recreated = 1_000;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    /// <summary>How long the increment gets to be applied. It is below the ZooKeeper client's timeout for a silent connection.</summary>
    private static readonly TimeSpan s_applied = TimeSpan.FromSeconds(2);

    /// <summary>Starts an additional instance to freeze.</summary>
    internal static async Task<FrozenInstance> StartAsync(FaultCluster cluster, Requests others)
    {
        Instance sleeper = cluster.NewInstance();
        // If the write's deadline passed during the freeze, its timer would race with the reply, and the instance might discard the reply.
        sleeper.Settings = ["--LockService:StoreDeadlineMs=60000"];
        await sleeper.StartAsync();
        return new FrozenInstance(cluster, sleeper, others);
    }

    /// <summary>Runs the scenario once. The test removes the tombstone itself if no sweep has done so by the end of the freeze.</summary>
    /// <param name="name">An unused counter name.</param>
    /// <param name="freeze">The minimum duration of the freeze. In any case it lasts until the instance's session has expired.</param>
    /// <param name="endEarly">Abandons the scenario.</param>
    /// <returns>The result, or null if the scenario was abandoned or the increment was not applied in time.</returns>
    internal async Task<Result?> TryAsync(string name, TimeSpan freeze, CancellationToken endEarly)
    {
        string counter = $"/v1/counters/{name}";
        var own = new Requests(sleeper);
        await others.PutAsync(counter, new { value = 0 });
        // This write puts the counter into the instance's cache, so that the next write needs no read.
        await own.PostAsync($"{counter}/increment");
        long[] sessions = [.. SessionNemeses.SessionsOf(sleeper).Select(session => session.Id)];

        Array.ForEach([.. sleeper.ToZooKeeper], link => link.Stall(ProxyDirections.ToClient));
        Task<Reply?> inFlight = new ServiceCaller([sleeper.Http]).PostAsync(
            0,
            $"{counter}/increment",
            new { },
            hangUp: CancellationToken.None
        );
        bool isApplied = await BecomesTwoAsync(counter);
        await sleeper.Process!.FreezeAsync();
        Array.ForEach([.. sleeper.ToZooKeeper], link => link.Resume());
        bool wasSwept = false;
        try
        {
            if (!isApplied)
            {
                return null;
            }

            await others.DeleteAsync(counter);
            await Nemesis.HoldAsync(freeze, endEarly);
            if (endEarly.IsCancellationRequested)
            {
                return null;
            }

            await RetryAsync("the frozen instance's session has expired", client => HaveExpiredAsync(client, sessions));
            await RetryAsync("the tombstone is gone", async client =>
            {
                // Like a sweep, increment the directory's version together with the deletion.
                NodeData? directory = await client.GetDataAsync(Counters);
                Transaction sweep = new Transaction().SetData(Counters, directory!.Data, -1).Delete($"{Counters}/{name}");
                wasSwept = (await client.CommitAsync(sweep)).Error == ErrorCode.NoNode;
                return true;
            });

            // Three writes, as before the deletion.
            await others.PutAsync(counter, new { value = Recreated - 2 });
            await others.PostAsync($"{counter}/increment");
            await others.PostAsync($"{counter}/increment");
        }
        finally
        {
            await sleeper.Process.ThawAsync();
            await inFlight;
        }

        long returned = (await own.PostAsync($"{counter}/increment")).Number("value");
        Reply stored = await others.GetAsync(counter);
        bool isRight = returned == Recreated + 1 && stored.Status == HttpStatusCode.OK && stored.Number("value") == returned;
        string violation = string.Create(
            CultureInfo.InvariantCulture,
            $"{name} was re-created at {Recreated}, but an increment at the resumed instance returned {returned}, and a read then {stored}."
        );
        return new Result(isRight ? null : violation, wasSwept);
    }

    private static async Task<bool> HaveExpiredAsync(ZooKeeperClient client, long[] sessions)
    {
        const string instances = "/lockservice/instances";
        await client.SyncAsync(instances);
        IReadOnlyList<string> ids = (await client.GetChildrenAsync(instances))?.Names ?? [];
        Stat?[] stats = await Task.WhenAll(ids.Select(id => client.ExistsAsync($"{instances}/{id}")));
        return !stats.Any(stat => stat is { } registered && sessions.Contains(registered.EphemeralOwner));
    }

    private async Task<bool> BecomesTwoAsync(string counter)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < s_applied)
        {
            if ((await others.GetAsync(counter)).Number("value") == 2)
            {
                return true;
            }
        }

        return false;
    }

    private async Task RetryAsync(string reason, Func<ZooKeeperClient, Task<bool>> condition)
    {
        await using ZooKeeperClient client = cluster.Client();
        await Eventually.TrueAsync(
            reason,
            async () =>
            {
                try
                {
                    return await condition(client);
                }
                catch (ZooKeeperException)
                {
                    // Another fault has broken the connection.
                    return false;
                }
            },
            s_timeout
        );
    }

    /// <param name="Violation">What went wrong, or null.</param>
    /// <param name="WasSwept">Whether the service removed the tombstone by itself.</param>
    internal sealed record Result(string? Violation, bool WasSwept);
}
