using System.Text.Json;

namespace LockService.Testing.Histories;

/// <summary>
/// What ZooKeeper's own log says of everything of one kind that leases are on: whom each transaction granted a lease, and who was there before and after it.
/// </summary>
internal static class QueueLog
{
    /// <summary>The children of a queue that has no holder: they are no leases.</summary>
    private static readonly string[] s_keepers = ["waiting-", "kept-"];

    /// <summary>Goes through the log.</summary>
    /// <param name="transactions">The log, in order.</param>
    /// <param name="parent">The node above the queues.</param>
    /// <returns>For each transaction, the queues that it changed.</returns>
    internal static IEnumerable<QueueStep> Read(IEnumerable<LoggedTransaction> transactions, string parent)
    {
        var queues = new Dictionary<string, LoggedQueue>();
        var leases = new Dictionary<string, Dictionary<string, long>>();
        foreach (LoggedTransaction transaction in transactions)
        {
            var changed = new Dictionary<string, LoggedQueue>();
            foreach (
                LoggedChange change in transaction.Changes.Where(change => change.Path.StartsWith(parent + "/", StringComparison.Ordinal))
            )
            {
                string[] parts = change.Path[(parent.Length + 1)..].Split('/');
                changed.TryAdd(parts[0], queues.GetValueOrDefault(parts[0], LoggedQueue.Empty));
                if (parts.Length == 1)
                {
                    queues[parts[0]] = LoggedQueue.Parse(change.Data, transaction.Zxid);
                }
                else if (!s_keepers.Any(parts[1].StartsWith))
                {
                    leases.TryAdd(parts[0], []);
                    _ = change.Data is null ? leases[parts[0]].Remove(parts[1]) : leases[parts[0]].TryAdd(parts[1], transaction.Zxid);
                }
            }

            foreach ((string name, LoggedQueue before) in changed)
            {
                yield return new QueueStep(transaction.Zxid, name, before, queues[name], leases.GetValueOrDefault(name, []));
            }
        }
    }
}

/// <summary>What a transaction made of a queue.</summary>
/// <param name="Zxid">The transaction.</param>
/// <param name="Name">What the queue is for.</param>
/// <param name="Before">The queue before it.</param>
/// <param name="After">The queue behind it.</param>
/// <param name="Leases">The nodes of leases that are there behind it, each with the transaction that created it.</param>
internal sealed record QueueStep(long Zxid, string Name, LoggedQueue Before, LoggedQueue After, IReadOnlyDictionary<string, long> Leases)
{
    /// <summary>Who got a lease in this transaction.</summary>
    internal IEnumerable<LoggedHolder> Granted =>
        After.Holders.Where(one => !one.IsDelay && Before.Holders.All(other => other.Node != one.Node));

    /// <summary>What must never be so, whatever the leases are on.</summary>
    /// <param name="history">Tells with which priority holders have asked.</param>
    internal IEnumerable<string> Faults(LockHistory history)
    {
        foreach (LoggedHolder holder in After.Holders.Where(one => Leases.GetValueOrDefault(one.Node) != one.Token))
        {
            yield return Tell($"{holder} is a holder without a lease that begins with its token");
        }

        foreach (string stray in Leases.Keys.Except(After.Holders.Select(one => one.Node)))
        {
            yield return Tell($"{stray} is a lease of which the queue does not know");
        }

        foreach (LoggedHolder holder in Granted)
        {
            foreach (LoggedWaiter passed in PassedBy(holder, history.PriorityOf(holder.Owner)))
            {
                yield return Tell($"{holder} got its lease before {passed.Node}");
            }
        }
    }

    internal string Tell(string fault) => $"Transaction {Zxid}, {Name}: {fault}.";

    /// <summary>
    /// Those who came before the holder and still wait, although their callers are there and have no lower priority. One that waits for several resources and whose turn has come here lets
    /// others have a lease that goes with its own. One that asks again has its first place, too: both bear its name.
    /// </summary>
    private IEnumerable<LoggedWaiter> PassedBy(LoggedHolder holder, int priority)
    {
        LoggedWaiter? former = Before.Waiters.FirstOrDefault(one =>
            one.Lease.Owner == holder.Owner && After.Waiters.All(other => other.Node != one.Node)
        );
        return former is { IsNamed: true }
            ? []
            : from waiter in Before.Waiters.TakeWhile(one => one != former)
            let present = After.Waiters.FirstOrDefault(one => one.Node == waiter.Node)
            where
                present is not null
                && present.Priority >= priority
                && !waiter.IsPaused
                && !present.IsPaused
                && !(present.IsCalled && present.Lease.IsShared && holder.IsShared)
            select present;
    }
}

/// <summary>The data of a resource's node.</summary>
internal sealed record LoggedQueue
{
    internal static readonly LoggedQueue Empty = new();

    private static readonly JsonSerializerOptions s_names = new(JsonSerializerDefaults.Web);

    public IReadOnlyList<LoggedHolder> Holders { get; init; } = [];

    public IReadOnlyList<LoggedWaiter> Waiters { get; init; } = [];

    /// <summary>Reads what a transaction wrote; null if it deleted the node.</summary>
    internal static LoggedQueue Parse(string? data, long zxid)
    {
        LoggedQueue queue = string.IsNullOrEmpty(data) ? Empty : JsonSerializer.Deserialize<LoggedQueue>(data, s_names)!;
        return queue with { Holders = [.. queue.Holders.Select(one => one.Token == 0 ? one with { Token = zxid } : one)] };
    }
}

/// <param name="Node">The lease's node.</param>
/// <param name="Owner">The name of the holder.</param>
/// <param name="Mode">1 if it is shared.</param>
/// <param name="Permits">Of a semaphore, how many.</param>
/// <param name="Members">Of a pool, which.</param>
/// <param name="Token">The fencing token; not written by the transaction that it is.</param>
/// <param name="IsDelay">Whether it is a lock delay.</param>
internal sealed record LoggedHolder(
    string Node,
    string Owner,
    int Mode,
    int Permits,
    IReadOnlyList<string>? Members,
    long Token,
    bool IsDelay
)
{
    internal bool IsShared => Mode == 1;

    public override string ToString() => Node;
}

/// <param name="Node">The node that its lease will have.</param>
/// <param name="Lease">What that will be.</param>
/// <param name="IsCalled">Whether its turn has come here, and it waits for other resources.</param>
/// <param name="IsNamed">Whether a holder that left wanted it to be the next one.</param>
/// <param name="IsPaused">Whether it is granted nothing, because nobody knows if its caller is still there.</param>
/// <param name="Priority">The highest is served first.</param>
internal sealed record LoggedWaiter(string Node, LoggedLease Lease, bool IsCalled, bool IsNamed, bool IsPaused, int Priority);

/// <param name="Owner">The name of its holder.</param>
/// <param name="Mode">1 if it is shared.</param>
internal sealed record LoggedLease(string Owner, int Mode)
{
    internal bool IsShared => Mode == 1;
}
