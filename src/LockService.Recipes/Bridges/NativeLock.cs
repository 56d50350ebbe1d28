using System.Text;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Bridges;

/// <summary>A lock that programs take on ZooKeeper themselves, with Curator or kazoo. Whoever holds it here is one of the contenders there.</summary>
/// <remarks><code>
/// &lt;path&gt;/&lt;contender&gt;    (<see cref="NativeContender"/>) ephemeral for native clients, persistent for a lease, since that outlives its instance
/// &lt;lease&gt;/.&lt;name&gt;         names the lease's contender: so the lease cannot be deleted without it, whoever ends the lease (<see cref="BoundContender"/>)
/// </code></remarks>
internal sealed class NativeLock(RecipeServices services, Bridge bridge, string name)
{
    /// <summary>Contenders that a state describes.</summary>
    private const int MaxDescribed = 100;

    private static readonly Dictionary<string, string> s_noMetadata = [];

    private readonly string _path = $"{bridge.Folder}/{ResourceName.ToNode(name)}";

    /// <summary>What the contender of a lease is called, up to its number.</summary>
    internal string ContenderOf(string lease, LockMode mode) => NativeContender.PrefixOf(lease, bridge.Recipe, mode);

    /// <summary>Makes the contender of a lease, behind all that are there.</summary>
    /// <param name="lease">The lease's node.</param>
    /// <param name="contender">See <see cref="ContenderOf"/>.</param>
    /// <param name="owner">What native clients are shown.</param>
    /// <returns>False if the lease has ended.</returns>
    internal async Task<bool> EnterAsync(string lease, string contender, string owner)
    {
        Deadline deadline = services.Lanes.NewDeadline();
        while (true)
        {
            AtomicWrite unit = new AtomicWrite(_path)
                .Create(BoundContender.BindingOf(lease, _path), Encoding.UTF8.GetBytes($"{_path}/{contender}"), CreateMode.Persistent)
                .Create($"{_path}/{contender}", Encoding.UTF8.GetBytes(owner), CreateMode.PersistentSequential);
            CommitResult result = await services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
            if (result.Committed || result is { Error: ErrorCode.NoNode, FailedIndex: 0 })
            {
                return result.Committed;
            }

            if (result.Error != ErrorCode.NoNode)
            {
                throw new StoreUnavailableException($"ZooKeeper refuses the contender of a lock: {result.Error}.");
            }

            await services
                .Store.ReadAsync((client, token) => NodeTree.EnsureAsync(client, _path, default, token, CreateMode.Container), deadline)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Finds whom a lease's contender has to wait for: the last one of those that block it. Null if it holds the lock.</summary>
    /// <exception cref="StoreUnavailableException">It is not there any more, the numbers tell no order, or ZooKeeper was away.</exception>
    internal async Task<NativeContender?> FindBlockerAsync(string contender)
    {
        NativeContender[] all = await ListAsync(CancellationToken.None).ConfigureAwait(false);
        NativeContender own = Array.Find(all, one => one.Name.StartsWith(contender, StringComparison.Ordinal))
            ?? throw new StoreUnavailableException("The place in a queue was lost.");
        return Array.Exists(all, one => one.IsNearOverflow)
            ? throw new StoreUnavailableException(
                $"ZooKeeper runs out of sequence numbers in {_path}. They begin anew when that node is removed."
            )
            : Array.FindLast(all, own.IsBlockedBy);
    }

    /// <summary>Waits until a contender has gone, or the time is over.</summary>
    internal async Task WaitAsync(NativeContender blocker, TimeSpan time, CancellationToken stop)
    {
        Watched<Stat?> seen = await services
            .Store.ReadAsync((client, token) => client.WatchExistsAsync($"{_path}/{blocker.Name}", token), services.Lanes.NewDeadline())
            .ConfigureAwait(false);
        using Watch watch = seen.Watch;
        if (seen.Value is not null)
        {
            await ((Task)watch.Changed).WaitAsync(time, services.Clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Adds the native clients to what is known of the lock here. Who has a lease and still waits for them is a waiter.</summary>
    /// <param name="state">The holders of leases, and who waits for one.</param>
    /// <param name="leases">The names of the holders' nodes.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    internal async Task<LockState> DescribeAsync(LockState state, IEnumerable<string> leases, CancellationToken cancellation)
    {
        NativeContender[] all = await ListAsync(cancellation).ConfigureAwait(false);
        NodeData?[] nodes = await services
            .Store.ReadAsync(
                (client, token) =>
                    services.Reads.GetDataAsync(
                        client,
                        [.. all.Take(MaxDescribed).Select(one => $"{_path}/{one.Name}")],
                        latest: false,
                        token
                    ),
                cancellation
            )
            .ConfigureAwait(false);
        var leased = leases.Zip(state.Holders).ToDictionary(one => NativeContender.IdOf(one.First), one => one.Second);
        List<LockHolder> holders = [];
        List<LockHolder> waiting = [];
        foreach ((NativeContender contender, NodeData? node) in all.Zip(nodes))
        {
            // A persistent one without a lease stands for a lock delay.
            LockHolder? who =
                leased.Remove(contender.Id, out LockHolder? ours) ? ours
                : node is { Stat.EphemeralOwner: not 0 }
                    ? new LockHolder(
                        Encoding.UTF8.GetString(node.Data.Span),
                        contender.Mode,
                        FencingToken: 0,
                        DateTimeOffset.FromUnixTimeMilliseconds(node.Stat.CreatedAt),
                        Remaining: null,
                        s_noMetadata
                    )
                : null;
            if (who is not null)
            {
                (Array.Exists(all, contender.IsBlockedBy) ? waiting : holders).Add(who);
            }
        }

        // Those whose contenders are about to come.
        waiting.AddRange(leased.Values);
        DateTimeOffset now = services.Clock.GetUtcNow();
        return state with
        {
            Holders = holders,
            Waiters =
            [
                .. waiting.Select(
                    (one, i) => new LockWaiter(i + 1, one.Owner, one.Mode, now > one.AcquiredAt ? now - one.AcquiredAt : TimeSpan.Zero)
                ),
                .. state.Waiters.Select(one => one with { Position = one.Position + waiting.Count }),
            ],
            QueueLength = state.QueueLength + waiting.Count,
        };
    }

    /// <summary>All contenders in their order, those included that came before the call.</summary>
    private async Task<NativeContender[]> ListAsync(CancellationToken cancellation)
    {
        IReadOnlyList<string> names = await services
            .Store.ReadAsync((client, token) => services.Reads.GetNamesAsync(client, _path, token), cancellation)
            .ConfigureAwait(false);
        return [.. names.Select(NativeContender.Parse).OfType<NativeContender>().OrderBy(one => one.Sequence)];
    }
}
