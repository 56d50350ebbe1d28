using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>
/// Tells for how long an instance may speak for those who wait there: a caller at a barrier or in a queue is written down with a place, which is an ephemeral node of
/// the instance. When the instance dies, or its session ends, the place is gone, and so is the caller for all others.
/// </summary>
/// <remarks><code>&lt;root&gt;/places/&lt;name&gt;   ephemeral, without data; a new one, with a name that is used once, for each session</code></remarks>
internal sealed class Presence(StoreCalls store, SharedReads reads, CoordinationOptions options, TimeProvider clock)
{
    /// <summary>How long a place that was seen counts: what a session timeout is longer by.</summary>
    private static readonly TimeSpan s_fresh = TimeSpan.FromSeconds(1);

    private static readonly Seen s_nothing = new(new HashSet<string>(), long.MinValue);

    private readonly string _parent = PathOf(options.Root);
    private readonly Lock _gate = new();
    private (ZooKeeperClient Client, Task<string> Name)? _own;
    private Seen _seen = s_nothing;

    /// <summary>The node above all places.</summary>
    internal static string PathOf(string root) => $"{root}/places";

    /// <summary>The place of this instance, and the session that it lasts as long as. Others need not be asked about it for a while.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal Task<(ZooKeeperClient Client, string Name)> TakePlaceAsync(Deadline deadline) =>
        store.ReadAsync(
            async (client, token) =>
            {
                string name = await OwnAsync(client).WaitAsync(token).ConfigureAwait(false);
                if (!IsFresh(_seen))
                {
                    await LookAsync(client, token).ConfigureAwait(false);
                }

                return (client, name);
            },
            deadline
        );

    /// <summary>The place of this instance.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal Task<string> OwnAsync(Deadline deadline)
    {
        lock (_gate)
        {
            if (_own is { Name.IsCompletedSuccessfully: true } own && own.Client.Status.State == SessionState.Connected)
            {
                return own.Name;
            }
        }

        return store.ReadAsync((client, token) => OwnAsync(client).WaitAsync(token), deadline);
    }

    /// <summary>Whether a place was there a moment ago.</summary>
    internal bool IsThere(string place) => Volatile.Read(ref _seen) is var seen && IsFresh(seen) && seen.Places.Contains(place);

    /// <summary>The places that are there. One that was written down before the call and is not among them is gone for good.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal Task<IReadOnlySet<string>> LookAsync(Deadline deadline) => store.ReadAsync(LookAsync, deadline);

    private Task<string> OwnAsync(ZooKeeperClient client)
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

    /// <summary>If it is not known whether the place was made, the next one is: a place that nobody names does no harm.</summary>
    private async Task CreateAsync(ZooKeeperClient client, TaskCompletionSource<string> made)
    {
        string name = Chance.Hex(16);
        try
        {
            try
            {
                await client.CreateAsync($"{_parent}/{name}", default, CreateMode.Ephemeral).ConfigureAwait(false);
            }
            catch (RequestRefusedException e) when (e.Code == ErrorCode.NoNode)
            {
                await NodeTree.EnsureAsync(client, _parent, default, CancellationToken.None).ConfigureAwait(false);
                await client.CreateAsync($"{_parent}/{name}", default, CreateMode.Ephemeral).ConfigureAwait(false);
            }

            Volatile.Write(ref _seen, s_nothing);
            made.SetResult(name);
        }
        catch (Exception e)
        {
            made.SetException(e);
        }
    }

    private async Task<IReadOnlySet<string>> LookAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        long now = clock.GetTimestamp();
        DirectoryListing? listing = await reads.ListAsync(client, _parent, latest: true, cancellation).ConfigureAwait(false);
        var seen = new Seen((listing?.Names ?? []).ToHashSet(), now);
        Volatile.Write(ref _seen, seen);
        return seen.Places;
    }

    private bool IsFresh(Seen seen) => seen.At != long.MinValue && clock.GetElapsedTime(seen.At) < s_fresh;

    /// <param name="Places">Those that were there.</param>
    /// <param name="At">When, as a timestamp of the clock.</param>
    private sealed record Seen(IReadOnlySet<string> Places, long At);
}
