using LockService.Store.Background;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Instances;

/// <summary>
/// Tracks which instances are alive, so that the waiters of a dead instance can be dropped. Each instance has one ephemeral znode per
/// session, and every waiter is stored with the name of that znode. When the instance dies or its session expires, the
/// znode disappears and its waiters are no longer valid.
/// </summary>
/// <remarks>
/// Znode layout:
/// <code>
/// &lt;root&gt;/sessions/&lt;random&gt; ephemeral, no data; names are never reused
/// </code>
/// <para>Thread-safe.</para>
/// </remarks>
internal sealed class InstanceLiveness(StoreReader store, BatchedReads reads, CoordinationOptions options)
{
    private readonly string _parent = PathOf(options.Root);
    private readonly Lock _gate = new();
    private (ZooKeeperClient Client, Task<string> Name)? _own;

    /// <summary>The parent of the instances' ephemeral znodes.</summary>
    internal static string PathOf(string root) => $"{root}/sessions";

    /// <summary>Returns the name of this instance's znode for the current session, creating it if necessary.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable.</exception>
    internal Task<string> GetOwnIdAsync(Deadline deadline)
    {
        lock (_gate)
        {
            if (_own is { Name.IsCompletedSuccessfully: true } own && own.Client.Status.State == SessionState.Connected)
            {
                return own.Name;
            }
        }

        return store.ReadAsync((client, token) => GetOwnIdAsync(client).WaitAsync(token), deadline);
    }

    /// <summary>Forgets this instance's znode after it was deleted directly in ZooKeeper, so that the next call creates a new one.</summary>
    internal void ForgetOwnId()
    {
        lock (_gate)
        {
            _own = null;
        }
    }

    /// <summary>
    /// Lists the ephemeral znodes of all live instances. If a waiter was stored before this call and its znode is not in the result, the
    /// session of the waiter's instance has ended for good: the read is linearizable, and names are never reused.
    /// </summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable.</exception>
    internal Task<IReadOnlySet<string>> ListAliveAsync(Deadline deadline) => store.ReadAsync(ListAliveAsync, deadline);

    private Task<string> GetOwnIdAsync(ZooKeeperClient client)
    {
        TaskCompletionSource<string> name;
        lock (_gate)
        {
            if (_own is { } own && own.Client == client && !own.Name.IsFaulted)
            {
                return own.Name;
            }

            name = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            _own = (client, name.Task.MayBeAbandoned());
        }

        _ = CreateAsync(client, name);
        return name.Task;
    }

    /// <summary>
    /// Creates this instance's ephemeral znode under a new random name. If the reply is lost, the next call creates a second znode. The
    /// first is harmless, because no waiter refers to it and it disappears with the session.
    /// </summary>
    private async Task CreateAsync(ZooKeeperClient client, TaskCompletionSource<string> made)
    {
        string name = RandomSource.Hex(16);
        try
        {
            try
            {
                await client.CreateAsync($"{_parent}/{name}", default, CreateMode.Ephemeral);
            }
            catch (RequestRejectedException e) when (e.Code == ErrorCode.NoNode)
            {
                await NodeTree.EnsureAsync(client, _parent, default, CancellationToken.None);
                await client.CreateAsync($"{_parent}/{name}", default, CreateMode.Ephemeral);
            }

            made.SetResult(name);
        }
        catch (Exception e)
        {
            made.SetException(e);
        }
    }

    private async Task<IReadOnlySet<string>> ListAliveAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        DirectoryListing? listing = await reads.ListAsync(client, _parent, latest: true, cancellationToken);
        return (listing?.Names ?? []).ToHashSet();
    }
}
