using System.Globalization;
using System.Text;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Simulation.Clients;
using LockService.Store.Documents;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>Acquires, renews and releases leases, and records the operations.</summary>
internal sealed class LeaseClient(Cluster cluster, LockHistory history, LeaseFeatures features, string name)
{
    /// <summary>The prefix of the configuration keys that are bound to leases.</summary>
    internal const string BoundPrefix = "bound-";

    private readonly Random _random = cluster.Random;
    private readonly CommandClient _commands = new(cluster, $"{name}-command");
    private int _owners;

    /// <summary>Acquires a resource and records the result.</summary>
    /// <param name="prize">The resource.</param>
    /// <param name="ttl">The TTL to request.</param>
    /// <param name="wait">The maximum time to wait for the resource.</param>
    /// <param name="patience">How long to wait before disconnecting, or null to wait for the response.</param>
    /// <param name="insists">Whether to use an idempotency key and retry at other instances until the outcome is known.</param>
    internal async Task<Held> AcquireAsync(Prize prize, TimeSpan ttl, TimeSpan wait, TimeSpan? patience, bool insists)
    {
        var wanted = new LockOperation
        {
            Call = LockCall.Acquire,
            Lock = prize.Name,
            Shared = prize.Shared,
            Owner = string.Create(CultureInfo.InvariantCulture, $"{name}-{++_owners}"),
            Invoked = history.Now,
            Completed = default,
            Outcome = default,
            Instance = _random.Next(cluster.Instances.Length),
            Ttl = ttl,
            Wait = wait,
            Permits = prize.Permits,
        };
        TimeSpan? hungUp = null;
        using var hangUp = new CancellationTokenSource();
        using ITimer? timer = patience is { } limit
            ? cluster.Outside.Clock.CreateTimer(_ => HangUp(), null, limit, Timeout.InfiniteTimeSpan)
            : null;
        Answer<Lease> answer = await AskAsync(prize, wanted, insists, repeats: false, hangUp.Token);
        while (insists && answer.NeedsRepetition && MayRepeat(wanted))
        {
            await PauseAsync(5, 100);
            wanted = wanted with { Instance = wanted.Instance + 1, Repeated = history.Now };
            answer = await AskAsync(prize, wanted, insists, repeats: true, CancellationToken.None);
        }

        return new Held(prize, Record(wanted with { HungUp = insists ? null : hungUp }, answer));

        void HangUp()
        {
            hungUp = history.Now;
            hangUp.Cancel();
        }
    }

    /// <summary>Renews a lease. Some renewals are retried at other instances.</summary>
    internal async Task RenewAsync(Held held)
    {
        LockOperation wanted = Later(LockCall.Renew, held);
        TimeSpan? ttl = features.ChangedTtls && _random.Next(2) == 0 ? TimeSpan.FromMilliseconds(_random.Next(500, 4_000)) : null;
        wanted = wanted with { Ttl = ttl * (1 - cluster.Drift) ?? wanted.Ttl };
        bool insists = features.NextIsKeyed();
        Answer<Lease> answer = await RenewOnceAsync(wanted.Instance, held, ttl, repeats: false);
        while (insists && answer.NeedsRepetition && MayRepeat(wanted))
        {
            await PauseAsync(5, 100);
            wanted = wanted with { Instance = wanted.Instance + 1, Repeated = history.Now };
            answer = await RenewOnceAsync(wanted.Instance, held, ttl, repeats: true);
        }

        Record(wanted, answer);
    }

    /// <summary>Releases a lease.</summary>
    /// <param name="held">The lease.</param>
    /// <param name="insists">Whether to retry at other instances until the lease has certainly ended.</param>
    internal async Task ReleaseAsync(Held held, bool insists)
    {
        LockOperation wanted = Later(LockCall.Release, held);
        int instance = wanted.Instance;
        Answer<Lease> answer = await ReleaseOnceAsync(instance, held, repeats: false);
        bool wasOpen = answer.IsOpen;
        while (insists && answer.NeedsRepetition && MayRepeat(wanted))
        {
            await PauseAsync(10, 200);
            answer = await ReleaseOnceAsync(++instance, held, repeats: true);
            wasOpen |= answer.IsOpen;
        }

        // A release has no idempotency record, so a rejected retry does not show whether an earlier attempt was applied.
        Record(wanted, wasOpen && answer.Outcome == CallOutcome.Rejected ? default : answer);
    }

    /// <summary>Binds a new configuration key to a lease. The key must be gone at the end of the run.</summary>
    internal Task BindKeyAsync(Held held)
    {
        var value = new NewConfig("1"u8.ToArray(), "text/plain", "", null) { LeaseId = held.LeaseId };
        return _commands.AskAsync(features.NextIsKeyed(), async (service, key, _) =>
        {
            await service.Configuration.PutAsync(BoundPrefix + held.Operation.Owner, value, StateCondition.None, key);
            return new Answer<bool>(Answer<bool>.Ok);
        });
    }

    /// <summary>Changes the value of an election's leader.</summary>
    internal Task ProclaimAsync(Held held, string json) => _commands.AskAsync(features.NextIsKeyed(), async (service, key, aborted) =>
        {
            Leadership? lead = await service.Elections.ProclaimAsync(
                held.Operation.Lock,
                held.LeaseId,
                Encoding.UTF8.GetBytes(json),
                key,
                aborted
            );
            return new Answer<bool>(lead is null ? Answer<bool>.Ended : Answer<bool>.Ok);
        });

    /// <summary>Reads a lock's waiters and records them.</summary>
    internal async Task LookAsync(string lockName)
    {
        TimeSpan invoked = history.Now;
        Answer<LeaseResourceState> answer = await cluster.Caller.AskAsync(
            _random.Next(cluster.Instances.Length),
            async (service, aborted) =>
                new Answer<LeaseResourceState>(Answer<LeaseResourceState>.Ok, await service.Locks.GetAsync(lockName, aborted))
        );
        if (answer.Value is { } state)
        {
            history.Add(new QueueSighting(lockName, invoked, history.Now, [.. state.Waiters.Select(waiter => waiter.Owner)]));
        }
    }

    /// <summary>
    /// Reads the current leader, or waits for a new one. Checks that the term, the number that increases with each new leader, never
    /// decreases.
    /// </summary>
    /// <param name="election">The election's name.</param>
    /// <param name="after">The latest term that this observer has seen.</param>
    /// <returns>The current term, or <paramref name="after"/> if there is no leader or the request failed.</returns>
    internal async Task<long> LookWhoLeadsAsync(string election, long after)
    {
        TimeSpan wait = _random.Next(2) == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(500);
        Answer<ElectionState> answer = await cluster.Caller.AskAsync(
            _random.Next(cluster.Instances.Length),
            async (service, aborted) =>
                new Answer<ElectionState>(
                    Answer<ElectionState>.Ok,
                    wait == TimeSpan.Zero
                        ? await service.Elections.GetAsync(election, aborted)
                        : await service.Elections.WaitForLeaderAsync(election, after, wait, aborted)
                ),
            wait
        );
        if (answer.Value?.Leader is not { } leader)
        {
            return after;
        }

        if (leader.Term < after)
        {
            cluster.Caller.Report($"The term of {election} fell from {after} to {leader.Term}.");
        }

        return leader.Term;
    }

    /// <summary>Checks that a random instance accepts the holder's fencing token while the lease is certainly valid.</summary>
    internal async Task VerifyAsync(Held held)
    {
        LockOperation grant = held.Operation;
        Answer<bool> answer = await cluster.Caller.AskAsync(_random.Next(cluster.Instances.Length), async (service, aborted) =>
            new Answer<bool>(Answer<bool>.Ok, await service.Locks.VerifyAsync(held.Prize.Name, grant.Token, aborted))
        );
        if (answer is { Outcome: CallOutcome.Done, Value: false } && history.Now < grant.Deadline)
        {
            cluster.Caller.Report($"At {history.Now.TotalMilliseconds} ms the token of a present holder is not valid: {grant}.");
        }
    }

    internal Task PauseAsync(int leastMs, int mostMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs)), cluster.Outside.Clock);

    /// <summary>
    /// Whether the operation may still be retried. Retries stop after half the retention period of idempotency records, so that the record
    /// still exists when the last retry is executed.
    /// </summary>
    private bool MayRepeat(LockOperation wanted) => history.Now - wanted.Invoked < cluster.Retention / 2;

    private Task<Answer<Lease>> AskAsync(Prize prize, LockOperation wanted, bool isKeyed, bool repeats, CancellationToken hangUp)
    {
        var options = new AcquireOptions
        {
            Ttl = wanted.Ttl,
            Wait = wanted.Wait,
            Owner = wanted.Owner,
            LockDelay = prize.LockDelay,
            Key = isKeyed ? Caller.Key("acquire", wanted.Owner) : null,
        };
        return cluster.Caller.AskAsync(
            wanted.Instance,
            async (service, aborted) =>
                await prize.AcquireAsync(service, options, aborted) switch
                {
                    null => new Answer<Lease>(Answer<Lease>.Held),
                    { Id: "" } => new Answer<Lease>(Answer<Lease>.Ended),
                    var lease => new Answer<Lease>(Answer<Lease>.Ok, lease),
                },
            wanted.Wait,
            repeats,
            hangUp
        );
    }

    private Task<Answer<Lease>> RenewOnceAsync(int instance, Held held, TimeSpan? ttl, bool repeats) =>
        cluster.Caller.AskAsync(
            instance,
            async (service, aborted) =>
                await held.Prize.RenewAsync(service, held.LeaseId, ttl, aborted) is { } lease
                    ? new Answer<Lease>(Answer<Lease>.Ok, lease)
                    : new Answer<Lease>(Answer<Lease>.Ended),
            repeats: repeats
        );

    private Task<Answer<Lease>> ReleaseOnceAsync(int instance, Held held, bool repeats) =>
        cluster.Caller.AskAsync(
            instance,
            async (service, _) =>
                new Answer<Lease>(await held.Prize.ReleaseAsync(service, held.LeaseId) ? Answer<Lease>.Ok : Answer<Lease>.Ended),
            repeats: repeats
        );

    private LockOperation Later(LockCall call, Held held) =>
        held.Operation with
        {
            Call = call,
            Instance = _random.Next(cluster.Instances.Length),
            Invoked = history.Now,
            Repeated = null,
            HungUp = null,
            Waited = TimeSpan.Zero,
        };

    /// <summary>Records an operation. Durations are shortened by the maximum clock drift, as a careful client would do.</summary>
    private LockOperation Record(LockOperation wanted, Answer<Lease> answer)
    {
        double certain = 1 - cluster.Drift;
        LockOperation told = wanted with
        {
            Completed = history.Now,
            Status = answer.Status,
            Outcome = answer.Outcome,
            Wait = wanted.Wait * certain,
        };
        if (answer.Value is { } lease)
        {
            told = told with { LeaseId = lease.Id, Token = lease.Token, Ttl = lease.Ttl * certain, Waited = lease.Waited * certain };
        }

        history.Add(told);
        cluster.Tell("client", told.ToString());
        return told;
    }
}

/// <summary>The result of an acquire.</summary>
/// <param name="Prize">The requested resource.</param>
/// <param name="Operation">The recorded operation.</param>
internal sealed record Held(Prize Prize, LockOperation Operation)
{
    internal string LeaseId => Operation.LeaseId;
}
