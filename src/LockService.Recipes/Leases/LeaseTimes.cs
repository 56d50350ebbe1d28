using System.Text.Json;
using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// Writes down what is left of leases that nobody renews, and of lock delays. An instance that sees a lease for the first time gives it all its time: without this, each
/// restart could give the lease of a dead holder that much once more.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/lease-times   persistent; data = a list of <see cref="NotedLease"/> as JSON</code>
/// The elected instance times all leases after its sweep. So it takes in what the one before it has written, and writes what it knows, once a minute and when it ends. What
/// is written counts only for the same version of a lease's node: a renewal makes another one.
/// </remarks>
internal sealed class LeaseTimes(LeaseServices services)
{
    /// <summary>Leases written down; of more than that those that last longest. With the longest names that makes 700 KB, and a request may have 1 MiB.</summary>
    private const int Most = 1_000;

    /// <summary>An instance that ends waits for ZooKeeper no longer than this.</summary>
    private static readonly TimeSpan s_lastLimit = TimeSpan.FromSeconds(1);

    private readonly string _path = $"{services.Options.Root}/lease-times";

    /// <summary>The last outage before the last sweep, as <see cref="SessionKeeper.OutageEndedAt"/> has it.</summary>
    private long _outage = services.Sessions.OutageEndedAt;

    /// <summary>Takes in what was written, and writes what is known now. Holders that are alive renew after a third of their time: those leases are left out.</summary>
    internal Task SweepAsync(CancellationToken cancellation) => SweepAsync(1.0 / 3, cancellation);

    /// <summary>The same of all leases before the instance ends.</summary>
    internal async Task EndAsync()
    {
        using var limit = new CancellationTokenSource(s_lastLimit, services.Clock);
        try
        {
            await SweepAsync(0, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ZooKeeperException or CoordinationException or OperationCanceledException)
        {
            // What was written a minute ago is still true.
        }
    }

    private async Task SweepAsync(double part, CancellationToken cancellation)
    {
        long outage = services.Sessions.OutageEndedAt;
        NodeData? written = (
            await services
                .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, [_path], latest: true, token), cancellation)
                .ConfigureAwait(false)
        )[0];
        foreach (NotedLease noted in NotedLease.Parse(written))
        {
            // After an outage holders have their whole time again, since they could not renew.
            if (outage == _outage || Holder.IsDelayNode(LeaseResource.NameOf(noted.Path)))
            {
                services.Leases.Shorten(noted);
            }
        }

        NotedLease[] known = services.Leases.Unrenewed(services.Expiry, part, Most);
        if (known.Length > 0 || written is { Data.Length: > 2 })
        {
            byte[] data = JsonSerializer.SerializeToUtf8Bytes(known, LeaseRecordJson.Default.NotedLeaseArray);
            ZooKeeperClient client = await services.Sessions.ConnectedAsync(cancellation).ConfigureAwait(false);
            await (
                written is null
                    ? client.CreateAsync(_path, data, CreateMode.Persistent, cancellation: cancellation)
                    : (Task)client.SetDataAsync(_path, data, -1, cancellation)
            ).ConfigureAwait(false);
        }

        _outage = outage;
    }
}

/// <summary>What is left of a lease.</summary>
/// <param name="Path">Its node.</param>
/// <param name="Version">The node's version, for which this is so.</param>
/// <param name="LeftMs">In milliseconds; less by now.</param>
internal sealed record NotedLease(string Path, int Version, long LeftMs)
{
    /// <summary>Those in a node; none if there is no node, or a client wrote something else there, past the service.</summary>
    internal static NotedLease[] Parse(NodeData? node) =>
        [
            .. (StoredJson.Parse(node?.Data ?? default, LeaseRecordJson.Default.NotedLeaseArray) ?? [])
                .OfType<NotedLease>()
                .Where(one => one.Path is not null),
        ];
}
