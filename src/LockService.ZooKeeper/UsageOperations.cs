using System.Globalization;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>Measures the size of a subtree using ZooKeeper's quota statistics.</summary>
/// <remarks>
/// Servers maintain a znode count and a byte count for every subtree that has a quota under <c>/zookeeper/quota</c>. A quota of -1 enforces
/// nothing but still enables the statistics, which are as cheap to read as any small znode.
/// </remarks>
public static class UsageOperations
{
    private const string Quotas = "/zookeeper/quota";
    private const string Limits = "zookeeper_limits";
    private const string Sums = "zookeeper_stats";

    /// <summary>Quota paths are absolute: the client's chroot does not apply to them.</summary>
    private static readonly Chroot s_none = new("");

    /// <summary>Enables usage statistics for a subtree, unless they are already enabled. The servers scan the subtree once.</summary>
    /// <param name="client">The client that sends the request.</param>
    /// <param name="path">The root of the subtree. It need not exist.</param>
    /// <param name="cancellationToken">Stops waiting for the reply. The call is idempotent, so retry it after an unknown outcome.</param>
    /// <returns>
    /// The path of the statistics znode, for <see cref="GetUsageAsync"/>. If an ancestor of <paramref name="path"/> already has a quota,
    /// this is the ancestor's statistics znode, which covers the ancestor's whole subtree. No nested quota is added, because ZooKeeper
    /// counts a znode only towards its nearest quota, so the subtree would no longer count towards the ancestor's.
    /// </returns>
    /// <exception cref="RequestRejectedException">
    /// The server rejected a request, for example with <see cref="ErrorCode.NoAuth"/>.
    /// </exception>
    public static async Task<string> EnableUsageStatisticsAsync(
        this ZooKeeperClient client,
        string path,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        NodePath.ThrowIfInvalid(path);
        string counted = client.ServerPath(path);
        string quota = Quotas;
        foreach (string name in counted.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            quota = $"{quota}/{name}";
            string limits = $"{quota}/{Limits}";
            if (
                await client.Send<ExistsMessage, Stat?>(new ExistsMessage(limits), limits, cancellationToken).ConfigureAwait(false)
                is not null
            )
            {
                return $"{quota}/{Sums}";
            }

            // Ancestors in the quota tree get the open ACL, because other applications may share them.
            await CreateAsync(client, quota, quota == Quotas + counted ? client.NewNodeAcl : Acl.Open, cancellationToken)
                .ConfigureAwait(false);
        }

        // Create the statistics znode and the limits znode in one transaction. A server that finds limits without statistics logs an error
        // for every write to the subtree.
        var both = new Transaction();
        both.Create($"{quota}/{Sums}", default, CreateMode.Persistent)
            .Create($"{quota}/{Limits}", "count=-1,bytes=-1"u8.ToArray(), CreateMode.Persistent);
        TransactionResult result = await client
            .Send<MultiMessage, TransactionResult>(new MultiMessage(s_none, both.PartsWith(client.NewNodeAcl)), quota, cancellationToken)
            .ConfigureAwait(false);
        if (!result.Committed && result.Error != ErrorCode.NodeExists)
        {
            throw new RequestRejectedException(result.Error, quota);
        }

        return $"{quota}/{Sums}";
    }

    /// <summary>Reads a subtree's usage statistics from the connected server.</summary>
    /// <param name="client">The client that sends the request.</param>
    /// <param name="sums">The path returned by <see cref="EnableUsageStatisticsAsync"/>.</param>
    /// <param name="cancellationToken">Stops waiting for the reply. See the remarks on <see cref="ZooKeeperClient"/>.</param>
    /// <returns>The usage, or null if the statistics znode no longer exists.</returns>
    public static async Task<NodeUsage?> GetUsageAsync(
        this ZooKeeperClient client,
        string sums,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        NodeData? node = await client
            .Send<GetDataMessage, NodeData?>(new GetDataMessage(sums), sums, cancellationToken)
            .ConfigureAwait(false);
        return node is null ? null : Parse(Encoding.ASCII.GetString(node.Data.Span));
    }

    // The format is "count=12,bytes=345". Servers since 3.7 may append further fields.
    private static NodeUsage? Parse(string text)
    {
        string[] words = text.Split(',', ';', '=');
        return
            words is ["count", var count, "bytes", var bytes, ..]
            && long.TryParse(count, CultureInfo.InvariantCulture, out long nodes)
            && long.TryParse(bytes, CultureInfo.InvariantCulture, out long data)
            ? new NodeUsage(nodes, data)
            : null;
    }

    private static async Task CreateAsync(ZooKeeperClient client, string path, IReadOnlyList<Acl> acl, CancellationToken cancellationToken)
    {
        try
        {
            await client
                .Send<CreateMessage, CreatedNode>(
                    new CreateMessage(s_none, path, default, CreateMode.Persistent, acl, 0),
                    path,
                    cancellationToken
                )
                .ConfigureAwait(false);
        }
        catch (RequestRejectedException e) when (e.Code == ErrorCode.NodeExists)
        {
            // Another client or an earlier call created the znode.
        }
    }
}
