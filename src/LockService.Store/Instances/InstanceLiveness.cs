using LockService.Store.Background;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Instances;

/// <summary>
/// Tracks which instances are alive, so that the waiters of a dead instance can be dropped. Each instance has one ephemeral znode per
/// session, and every waiter is stored with the name of that znode. When the instance dies, stays unready or loses its session, the
/// znode disappears and its waiters are no longer valid.
/// </summary>
/// <remarks>
/// Znode layout:
/// <code>
/// &lt;root&gt;/sessions/&lt;random&gt; ephemeral, no data; names are never reused
/// </code>
/// <para>Thread-safe.</para>
/// </remarks>
internal sealed class InstanceLiveness(StoreClient store, BatchedReads reads, BackgroundWork background, CoordinationOptions options)
{
    private readonly string _parent = PathOf(options.Root);
    private readonly Lock _gate = new();
    private (ZooKeeperClient Client, string Id, Task<string> Created)? _own;

    /// <summary>The parent of the instances' ephemeral znodes.</summary>
    internal static string PathOf(string root) => $"{root}/sessions";

    /// <summary>Returns the name of this instance's znode for the current session, creating it if necessary.</summary>
    internal Task<string> GetOrCreateOwnIdAsync(Deadline deadline)
    {
        lock (_gate)
        {
            if (_own is { Created.IsCompletedSuccessfully: true } own && own.Client.Status.State == SessionState.Connected)
            {
                return own.Created;
            }
        }

        return store.RunWithRetriesAsync((client, token) => GetOrCreateOwnIdAsync(client).WaitAsync(token), deadline);
    }

    /// <summary>Forgets this instance's znode, which was or will be deleted, so that the next call creates a new one.</summary>
    /// <returns>The znode's path; null if it has not been created, or has replaced the znode named <paramref name="onlyId"/>.</returns>
    internal string? ForgetOwnId(string? onlyId = null)
    {
        lock (_gate)
        {
            if (_own is not { Created.IsCompletedSuccessfully: true } own || (onlyId is not null && onlyId != own.Id))
            {
                return null;
            }

            _own = null;
            return $"{_parent}/{own.Id}";
        }
    }

    /// <summary>
    /// Lists the ephemeral znodes of all live instances. If a waiter was stored before this call and its znode is not in the result, the
    /// session of the waiter's instance has ended for good: the read is linearizable, and names are never reused.
    /// </summary>
    internal Task<IReadOnlySet<string>> ListAliveAsync(Deadline deadline) => store.RunWithRetriesAsync(ListAliveAsync, deadline);

    private Task<string> GetOrCreateOwnIdAsync(ZooKeeperClient client)
    {
        TaskCompletionSource<string> name;
        string id;
        lock (_gate)
        {
            if (_own is { } own && own.Client == client && !own.Created.IsFaulted)
            {
                return own.Created;
            }

            name = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            id = RandomSource.Hex(16);
            _own = (client, id, name.Task.MayBeAbandoned());
        }

        background.Start("creating the session's znode", () => CreateAsync(client, id, name));
        return name.Task;
    }

    /// <summary>
    /// Creates this instance's ephemeral znode under a new random name. If the reply is lost, the next call creates a second znode. The
    /// first is harmless, because no waiter refers to it and it disappears with the session.
    /// </summary>
    private async Task CreateAsync(ZooKeeperClient client, string name, TaskCompletionSource<string> completion)
    {
        try
        {
            try
            {
                await client.CreateAsync($"{_parent}/{name}", default, CreateMode.Ephemeral);
            }
            catch (RequestRejectedException e) when (e.Code == ErrorCode.NoNode)
            {
                await ZnodeCreator.EnsureAsync(client, _parent, default, CancellationToken.None);
                await client.CreateAsync($"{_parent}/{name}", default, CreateMode.Ephemeral);
            }

            completion.SetResult(name);
        }
        catch (Exception e)
        {
            completion.SetException(e);
            throw;
        }
    }

    private async Task<IReadOnlySet<string>> ListAliveAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        DirectoryListing? listing = await reads.ListAsync(client, _parent, Freshness.Latest, cancellationToken);
        return (listing?.Names ?? []).ToHashSet();
    }
}
