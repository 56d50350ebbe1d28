using System.Text.Json;

namespace LockService.Testing.Histories;

/// <summary>
/// Replays ZooKeeper's transaction log to reconstruct the holders and waiters of locks, semaphores or elections after each transaction.
/// </summary>
internal static class QueueLog
{
    /// <summary>The name prefixes of placeholder znodes, which a resource has while it has no holder. They are not leases.</summary>
    private static readonly string[] s_placeholders = ["waiting-", "idle-"];

    /// <summary>Replays the log.</summary>
    /// <param name="transactions">The log, in zxid order.</param>
    /// <param name="parent">The parent znode of the resources.</param>
    /// <returns>One step for each transaction and each resource that it changed.</returns>
    internal static IEnumerable<QueueStep> Read(IEnumerable<LoggedTransaction> transactions, string parent)
    {
        var queues = new Dictionary<string, LoggedQueue>();
        var leases = new Dictionary<string, Dictionary<string, long>>();
        var pages = new Dictionary<string, Dictionary<string, string>>();
        string root = parent[..parent.LastIndexOf('/')];
        var deadInstances = new HashSet<string>();
        foreach (LoggedTransaction transaction in transactions)
        {
            deadInstances.UnionWith(DeletedChildren(transaction, $"{root}/sessions"));
            HashSet<string> notified = [.. DeletedChildren(transaction, $"{root}/granted")];
            var written = new Dictionary<string, string?>();
            var changed = new Dictionary<string, LoggedQueue>();
            foreach (
                LoggedChange change in transaction.Changes.Where(change => change.Path.StartsWith(parent + "/", StringComparison.Ordinal))
            )
            {
                string[] parts = change.Path[(parent.Length + 1)..].Split('/');
                changed.TryAdd(parts[0], queues.GetValueOrDefault(parts[0], LoggedQueue.Empty));
                pages.TryAdd(parts[0], []);
                if (parts.Length == 1)
                {
                    written[parts[0]] = change.Data;
                }
                else if (parts[1].StartsWith("page-", StringComparison.Ordinal))
                {
                    _ = change.Data is null ? pages[parts[0]].Remove(parts[1]) : pages[parts[0]].TryAdd(parts[1], change.Data);
                }
                else if (parts.Length == 2 && !s_placeholders.Any(parts[1].StartsWith))
                {
                    leases.TryAdd(parts[0], []);
                    _ = change.Data is null ? leases[parts[0]].Remove(parts[1]) : leases[parts[0]].TryAdd(parts[1], transaction.Zxid);
                }
            }

            foreach ((string name, string? data) in written)
            {
                queues[name] = LoggedQueue.Parse(data, pages[name], transaction.Zxid);
            }

            foreach ((string name, LoggedQueue before) in changed)
            {
                yield return new QueueStep(transaction.Zxid, name, before, queues[name], leases.GetValueOrDefault(name, []))
                {
                    Orphans = [.. queues[name].Waiters.Where(waiter => deadInstances.Contains(waiter.Session))],
                    NotifiedDeadWaiters =
                    [
                        .. before.Waiters.Where(waiter => notified.Contains(waiter.Node) && deadInstances.Contains(waiter.Session)),
                    ],
                };
            }
        }
    }

    private static IEnumerable<string> DeletedChildren(LoggedTransaction transaction, string parent) =>
        transaction
            .Changes.Where(change => change.Data is null && change.Path.StartsWith(parent + "/", StringComparison.Ordinal))
            .Select(change => change.Path[(parent.Length + 1)..]);
}

/// <summary>The change that one transaction made to one resource's holders and waiters.</summary>
/// <param name="Zxid">The transaction's zxid.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Before">The state before the transaction.</param>
/// <param name="After">The state after the transaction.</param>
/// <param name="Leases">The lease znodes that exist after the transaction, each with the zxid that created it.</param>
internal sealed record QueueStep(long Zxid, string Name, LoggedQueue Before, LoggedQueue After, IReadOnlyDictionary<string, long> Leases)
{
    /// <summary>
    /// The waiters that this transaction notifies through <c>granted/</c> although their instance's session had ended. Only a waiter of
    /// another instance is notified. An instance may serve its own waiters after it has lost a session, because it knows they are alive.
    /// </summary>
    internal IReadOnlyList<LoggedWaiter> NotifiedDeadWaiters { get; init; } = [];

    /// <summary>The waiters that are still queued after this transaction although their instance's session has ended.</summary>
    internal IReadOnlyList<LoggedWaiter> Orphans { get; init; } = [];

    /// <summary>The holders that were granted a lease in this transaction.</summary>
    internal IEnumerable<LoggedHolder> Granted =>
        After.Holders.Where(holder => !holder.IsDelay && Before.Holders.All(other => other.Node != holder.Node));

    /// <summary>
    /// Checks the invariants common to all leased resources: lease znodes match the holders, grants are in FIFO order, and no
    /// lease goes to a waiter of a dead instance.
    /// </summary>
    internal IEnumerable<string> Faults()
    {
        foreach (LoggedHolder holder in After.Holders.Where(holder => Leases.GetValueOrDefault(holder.Node) != holder.Token))
        {
            yield return Tell($"{holder} is a holder, but has no lease znode created by the transaction of its token");
        }

        foreach (string page in After.MismatchedPages)
        {
            yield return Tell($"{page} exists without being named, or is named without existing");
        }

        foreach (string stray in Leases.Keys.Except(After.Holders.Select(holder => holder.Node)))
        {
            yield return Tell($"the lease znode {stray} has no holder");
        }

        foreach (LoggedHolder holder in Granted)
        {
            foreach (LoggedWaiter passed in PassedBy(holder))
            {
                yield return Tell($"{holder} got its lease before {passed.Node}");
            }

            if (NotifiedDeadWaiters.Any(waiter => waiter.Node == holder.Node))
            {
                yield return Tell($"{holder} got its lease after its instance's session had ended");
            }
        }
    }

    internal string Tell(string fault) => $"Transaction {Zxid}, {Name}: {fault}.";

    /// <summary>
    /// Returns the waiters that the new holder wrongly overtook: they were ahead of it, and still wait.
    /// </summary>
    /// <remarks>
    /// A waiter may be overtaken only if it is paused. A client that retried can have two entries with the same owner; its first position
    /// counts.
    /// </remarks>
    private IEnumerable<LoggedWaiter> PassedBy(LoggedHolder holder)
    {
        LoggedWaiter? former = Before.Waiters.FirstOrDefault(waiter =>
            waiter.Lease.Owner == holder.Owner && After.Waiters.All(other => other.Node != waiter.Node)
        );
        return from waiter in Before.Waiters.TakeWhile(candidate => candidate != former)
            let present = After.Waiters.FirstOrDefault(candidate => candidate.Node == waiter.Node)
            where present is not null && !waiter.IsPaused && !present.IsPaused
            select present;
    }
}

/// <summary>The holders and waiters stored in a resource's znode.</summary>
internal sealed record LoggedQueue
{
    internal static readonly LoggedQueue Empty = new();

    private static readonly JsonSerializerOptions s_names = new(JsonSerializerDefaults.Web);

    public IReadOnlyList<LoggedHolder> Holders { get; init; } = [];

    public IReadOnlyList<LoggedWaiter> Waiters { get; init; } = [];

    /// <summary>The page indexes of the long lists, by the lists' names.</summary>
    public Dictionary<string, LoggedPageIndex> Pages { get; init; } = [];

    internal IReadOnlyCollection<string> MismatchedPages { get; private init; } = [];

    /// <summary>Parses the data that a transaction wrote, given the pages after it. Null data means that the znode was deleted.</summary>
    internal static LoggedQueue Parse(string? data, Dictionary<string, string> pages, long zxid)
    {
        LoggedQueue queue = string.IsNullOrEmpty(data) ? Empty : JsonSerializer.Deserialize<LoggedQueue>(data, s_names)!;
        HashSet<string> mismatched = [.. pages.Keys];
        mismatched.SymmetricExceptWith(queue.Pages.Values.SelectMany(index => index.Named).Select(page => page.Name));
        return queue with
        {
            Holders = Assemble("holders", queue.Holders.Select(holder => holder.Token == 0 ? holder with { Token = zxid } : holder)),
            Waiters = Assemble("waiters", queue.Waiters),
            MismatchedPages = mismatched,
        };

        T[] Assemble<T>(string list, IEnumerable<T> inline)
        {
            if (!queue.Pages.TryGetValue(list, out LoggedPageIndex? index))
            {
                return [.. inline];
            }

            IEnumerable<(long Position, T Item)> paged =
                from named in index.Named
                where pages.ContainsKey(named.Name)
                let page = JsonSerializer.Deserialize<LoggedPage<T>>(pages[named.Name], s_names)!
                from entry in page.Positions.Zip(page.Items).Where((_, slot) => (named.Removed & (1L << slot)) == 0)
                select entry;
            return [.. paged.Concat(index.Positions.Zip(inline)).OrderBy(entry => entry.Item1).Select(entry => entry.Item2)];
        }
    }
}

/// <param name="Id">The part of the pages' names that identifies the list.</param>
/// <param name="Runs">The pages, as runs of a first number, a count, and a bit mask of the removed entries.</param>
/// <param name="Positions">The positions of the entries in the resource's own znode.</param>
internal sealed record LoggedPageIndex(string Id, long[][] Runs, long[] Positions)
{
    internal IEnumerable<(string Name, long Removed)> Named =>
        Runs.SelectMany(run => Enumerable.Range(0, (int)run[1]).Select(i => ($"page-{Id}-{run[0] + i}", run[2])));
}

internal sealed record LoggedPage<T>(long[] Positions, T[] Items);

/// <param name="Node">The name of the lease's znode.</param>
/// <param name="Owner">The holder's name.</param>
/// <param name="Mode">1 for a shared lease.</param>
/// <param name="Permits">The number of semaphore permits.</param>
/// <param name="Token">The fencing token. The granting transaction stores 0, because the token is its own zxid.</param>
/// <param name="IsDelay">
/// Whether the entry is a lock delay, which keeps the lock unavailable after an expiry, and not a real holder.
/// </param>
internal sealed record LoggedHolder(string Node, string Owner, int Mode, int Permits, long Token, bool IsDelay)
{
    internal bool IsShared => Mode == 1;

    public override string ToString() => Node;
}

/// <param name="Node">The name that the lease's znode will have.</param>
/// <param name="Session">The name of the ephemeral znode of the waiter's instance.</param>
/// <param name="Lease">The requested lease.</param>
/// <param name="IsPaused">Whether the waiter is skipped because its client may be unreachable.</param>
internal sealed record LoggedWaiter(string Node, string Session, LoggedLease Lease, bool IsPaused);

/// <param name="Owner">The holder's name.</param>
internal sealed record LoggedLease(string Owner);
