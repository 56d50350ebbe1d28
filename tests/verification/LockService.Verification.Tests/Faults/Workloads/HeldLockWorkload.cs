using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Directed;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// Holds locks until the end of the run. The other workloads' leases last seconds, and would end before ZooKeeper could lose them.
/// </summary>
/// <remarks>
/// Twice a second a new lock is acquired, released and acquired again, so that every snapshot overlaps the re-creation of some lock's
/// znode. Rivals try to acquire the locks at every instance that has just started and therefore knows only what ZooKeeper has stored, and
/// finally at an instance that joins after the faults. The idle instance must report the newest lock as held, and its first token as invalid.
/// </remarks>
internal sealed class HeldLockWorkload(FaultCluster cluster, ServiceCaller idle, int seed) : IWorkload
{
    /// <summary>The number of locks that rivals try at once.</summary>
    private const int AtOnce = 20;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);
    private static readonly object s_forADay = new { ttlMs = 86_400_000 };

    /// <summary>A rival waits briefly, because a lost lease may be noticed only by the rival's write and be expired just afterwards.</summary>
    private static readonly object s_rival = new { ttlMs = 1_000, waitMs = 200 };

    private readonly Requests _holder = new(cluster.Instances);
    private readonly ConcurrentQueue<string> _violations = new();
    private volatile ImmutableList<HeldLock> _held = [];
    private int _rejected;
    private int _newInstances;
    private int _idleReads;

    public string Name => "held locks";

    public long Operations => _holder.Operations + idle.Operations;

    public IReadOnlyDictionary<string, int> Unknown { get; } = new Dictionary<string, int>();

    public async Task RunAsync(CancellationToken stop)
    {
        await Task.WhenAll([
            AcquireAsync(stop),
            ReadAtIdleInstanceAsync(stop),
            .. cluster.Instances.Select(instance => ChallengeAfterEveryStartAsync(instance, stop)),
        ]);

        Instance late = cluster.NewInstance();
        await late.StartAsync();
        await late.Process!.ReadyAsync();
        _newInstances++;
        var rival = new Requests(late);
        await Parallel.ForEachAsync(_held, new ParallelOptions { MaxDegreeOfParallelism = 5 * AtOnce }, async (held, _) =>
        {
            Judge(late, held, await rival.TryAsync(HttpMethod.Post, $"{held.Path}/acquire", s_rival));
            await ReleaseAsync(held);
        });

        await late.ShutDownAsync();
    }

    public Task<bool> HasSettledAsync() => Task.FromResult(true);

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            new CheckReport(
                "held locks",
                [.. _violations, .. idle.Unexpected, .. _rejected == 0 ? ["No rival was rejected, so nothing was tested."] : (string[])[]],
                new Dictionary<string, double>
                {
                    ["locks"] = _held.Count,
                    ["new instances"] = _newInstances,
                    ["rivals rejected"] = _rejected,
                    ["reads at the idle instance"] = _idleReads,
                }
            ),
        ];

    private async Task AcquireAsync(CancellationToken stop)
    {
        for (int number = 0; !stop.IsCancellationRequested; number++)
        {
            // After a fault, the retry of an acquire may be rejected because its first attempt was withdrawn. Such a lock is skipped.
            string path = string.Create(CultureInfo.InvariantCulture, $"/v1/locks/held-{number}");
            if (await _holder.TryAsync(HttpMethod.Post, $"{path}/acquire", s_forADay) is { Status: HttpStatusCode.OK } first)
            {
                await ReleaseAsync(new HeldLock(path, first.Text("leaseId"), ReleasedToken: 0));
                if (await _holder.TryAsync(HttpMethod.Post, $"{path}/acquire", s_forADay) is { Status: HttpStatusCode.OK } second)
                {
                    _held = _held.Add(new HeldLock(path, second.Text("leaseId"), first.Number("fencingToken")));
                }
            }

            await Nemesis.HoldAsync(s_interval, stop);
        }
    }

    private async Task ReleaseAsync(HeldLock held)
    {
        if (!await _holder.TryEndAsync($"{held.Path}/release", held.LeaseId))
        {
            _violations.Enqueue($"The holder of {held.Path} has lost a lease with a TTL of a day: its release was rejected.");
        }
    }

    private async Task ChallengeAfterEveryStartAsync(Instance instance, CancellationToken stop)
    {
        var random = new Random(seed + instance.Number);
        ServiceProcess? known = instance.Process;
        while (!stop.IsCancellationRequested)
        {
            await Nemesis.HoldAsync(s_interval, stop);
            if (instance.Process is { } process && process != known)
            {
                // Repeat until the new process has reached ZooKeeper.
                if (await ChallengeAsync(instance, [.. Nemesis.Shuffled(random, _held).Take(AtOnce)]))
                {
                    known = process;
                    Interlocked.Increment(ref _newInstances);
                }
            }
        }
    }

    /// <returns>Whether any rival was rejected because the lock is held.</returns>
    private async Task<bool> ChallengeAsync(Instance instance, HeldLock[] locks)
    {
        var rival = new ServiceCaller([instance.Http]);
        Reply?[] replies = await Task.WhenAll(locks.Select(held => rival.PostAsync(0, $"{held.Path}/acquire", s_rival)));
        foreach ((HeldLock held, Reply? reply) in locks.Zip(replies))
        {
            Judge(instance, held, reply);
        }

        return replies.Any(reply => reply?.Status == HttpStatusCode.Conflict);
    }

    private void Judge(Instance instance, HeldLock held, Reply? reply)
    {
        if (reply?.Status == HttpStatusCode.Conflict)
        {
            Interlocked.Increment(ref _rejected);
        }
        else if (reply is not null && !ServiceCaller.NeedsRepetition(reply))
        {
            _violations.Enqueue($"{held.Path} is held, but instance {instance.Number} responded to a rival with {reply}");
        }
    }

    private async Task ReadAtIdleInstanceAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Nemesis.HoldAsync(s_interval / 2, stop);
            if (_held is not [.., HeldLock newest])
            {
                continue;
            }

            Reply? state = await idle.GetAsync(0, newest.Path);
            Expect(state, "held", true);
            Reply? verified = await idle.PostAsync(0, $"{newest.Path}/verify", new { fencingToken = newest.ReleasedToken }, hangUp: stop);
            Expect(verified, "valid", false);

            void Expect(Reply? reply, string field, bool expected)
            {
                if (idle.Judge(reply, $"A read of {newest.Path}") == CallOutcome.Done)
                {
                    _idleReads++;
                    if (reply!.Body.GetProperty(field).GetBoolean() != expected)
                    {
                        _violations.Enqueue($"The idle instance returned a stale '{field}' for {newest.Path}: {reply}");
                    }
                }
            }
        }
    }

    /// <param name="Path">The lock's URL path.</param>
    /// <param name="LeaseId">The lease that is held.</param>
    /// <param name="ReleasedToken">The fencing token of the lock's previous lease.</param>
    private sealed record HeldLock(string Path, string LeaseId, long ReleasedToken);
}
