using System.Globalization;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>
/// How much there is below a node. ZooKeeper's servers keep such sums for quotas: of everything below each node that has limits under
/// <c>/zookeeper/quota</c>. Limits of -1 restrict nothing, and reading the sums costs no more than reading a small node.
/// </summary>
public static class UsageOperations
{
    private const string Quotas = "/zookeeper/quota";
    private const string Limits = "zookeeper_limits";
    private const string Sums = "zookeeper_stats";

    /// <summary>These paths are the same for every client, whatever its chroot.</summary>
    private static readonly Chroot s_none = new("");

    /// <summary>Has the servers count what is below a node, unless they do already. They look at all of it once.</summary>
    /// <param name="client">The session.</param>
    /// <param name="path">The node; it need not exist.</param>
    /// <param name="cancellation">See the remarks of <see cref="ZooKeeperClient"/>. After an unknown outcome, call again.</param>
    /// <returns>
    /// What <see cref="GetUsageAsync"/> takes. Each node counts for the nearest limits only. So if a node further up has limits, which somebody set,
    /// none are added, and the sums are of everything below that one.
    /// </returns>
    /// <exception cref="RequestRefusedException"><see cref="ErrorCode.NoAuth"/>, and others.</exception>
    public static async Task<string> CountUsageAsync(this ZooKeeperClient client, string path, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        NodePath.ThrowIfInvalid(path);
        string counted = client.ServerPath(path);
        string quota = Quotas;
        foreach (string name in counted.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            quota = $"{quota}/{name}";
            string limits = $"{quota}/{Limits}";
            if (await client.Send<ExistsMessage, Stat?>(new ExistsMessage(limits), limits, cancellation).ConfigureAwait(false) is not null)
            {
                return $"{quota}/{Sums}";
            }

            // What lies above the node may be shared with other users.
            await CreateAsync(client, quota, quota == Quotas + counted ? client.NewNodeAcl : Acl.Open, cancellation).ConfigureAwait(false);
        }

        // Together: a server that has the limits and not the sums complains of every change.
        var both = new Transaction();
        both.Create($"{quota}/{Sums}", default, CreateMode.Persistent)
            .Create($"{quota}/{Limits}", "count=-1,bytes=-1"u8.ToArray(), CreateMode.Persistent);
        TransactionResult result = await client
            .Send<MultiMessage, TransactionResult>(new MultiMessage(s_none, both.PartsWith(client.NewNodeAcl)), quota, cancellation)
            .ConfigureAwait(false);
        return result.Committed || result.Error == ErrorCode.NodeExists
            ? $"{quota}/{Sums}"
            : throw new RequestRefusedException(result.Error, quota);
    }

    /// <summary>Reads the sums, as the server in use knows them.</summary>
    /// <param name="client">The session.</param>
    /// <param name="sums">What <see cref="CountUsageAsync"/> returned.</param>
    /// <param name="cancellation">See the remarks of <see cref="ZooKeeperClient"/>.</param>
    /// <returns>Null if they are not kept any more.</returns>
    public static async Task<NodeUsage?> GetUsageAsync(this ZooKeeperClient client, string sums, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        NodeData? node = await client.Send<GetDataMessage, NodeData?>(new GetDataMessage(sums), sums, cancellation).ConfigureAwait(false);
        return node is null ? null : Parse(Encoding.ASCII.GetString(node.Data.Span));
    }

    // count=12,bytes=345, and from 3.7 on perhaps more behind it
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

    private static async Task CreateAsync(ZooKeeperClient client, string path, IReadOnlyList<Acl> acl, CancellationToken cancellation)
    {
        try
        {
            await client
                .Send<CreateMessage, CreatedNode>(
                    new CreateMessage(s_none, path, default, CreateMode.Persistent, acl, 0),
                    path,
                    cancellation
                )
                .ConfigureAwait(false);
        }
        catch (RequestRefusedException e) when (e.Code == ErrorCode.NodeExists)
        {
            // By another client.
        }
    }
}

/// <summary>What there is below a node, itself included.</summary>
/// <param name="Nodes">How many nodes.</param>
/// <param name="Bytes">The bytes of their data, without their paths.</param>
public readonly record struct NodeUsage(long Nodes, long Bytes);
