using System.Buffers.Text;
using System.Globalization;
using System.Text.Unicode;

namespace LockService.Node.Tree;

/// <summary>
/// Counts what is below nodes that have limits, as ZooKeeper does for its quotas. Each node counts for the nearest limits above it, in the data of the
/// node <c>zookeeper_stats</c> beside them. That changes no version, and nobody is told. Limits are not enforced, which is ZooKeeper's default, too.
/// </summary>
internal sealed class QuotaSums(DataTree tree)
{
    private const string Quotas = "/zookeeper/quota";
    private const string Limits = "/zookeeper_limits";
    private const string Sums = "/zookeeper_stats";

    /// <summary>The paths that have limits, each with the path of its sums.</summary>
    private readonly List<(string Top, string Sums)> _counted = [];

    /// <summary>A node has come into the tree.</summary>
    internal void Added(TreeNode node)
    {
        if (OwnerOf(node.Path, Limits) is { } limited)
        {
            _counted.Add((limited, Quotas + limited + Sums));
        }
        else if (OwnerOf(node.Path, Sums) is { } counted)
        {
            Count(counted, node);
        }

        Change(node.Path, 1, node.Data?.Length ?? 0);
    }

    /// <summary>A node has gone.</summary>
    internal void Removed(TreeNode node)
    {
        if (OwnerOf(node.Path, Limits) is { } limited)
        {
            _counted.RemoveAll(one => one.Top == limited);
        }

        Change(node.Path, -1, -(node.Data?.Length ?? 0));
    }

    /// <summary>The number of nodes below the nearest limits has changed, or their data.</summary>
    internal void Change(string path, int nodes, int bytes)
    {
        (string Top, string Sums) nearest = ("", "");
        foreach ((string Top, string Sums) one in _counted)
        {
            if (one.Top.Length > nearest.Top.Length && IsWithin(path, one.Top))
            {
                nearest = one;
            }
        }

        if (nearest.Top.Length > 0 && tree.Find(nearest.Sums) is { } sums)
        {
            (long count, long data) = Parse(sums.Data);
            tree.Correct(sums, Format(count + nodes, data + bytes));
        }
    }

    /// <summary>Counts everything anew: a store has the sums as they were when they began to be kept.</summary>
    internal void CountAll()
    {
        foreach ((string top, string path) in _counted)
        {
            if (tree.Find(path) is { } sums)
            {
                Count(top, sums);
            }
        }
    }

    private void Count(string top, TreeNode sums)
    {
        (long nodes, long bytes) = (0, 0);
        foreach (TreeNode node in tree.All)
        {
            if (IsWithin(node.Path, top))
            {
                nodes++;
                bytes += node.Data?.Length ?? 0;
            }
        }

        tree.Correct(sums, Format(nodes, bytes));
    }

    /// <summary>The path about which a node says something; null if it is no such node.</summary>
    private static string? OwnerOf(string path, string name) =>
        path.StartsWith(Quotas, StringComparison.Ordinal)
        && path.EndsWith(name, StringComparison.Ordinal)
        && path.Length > Quotas.Length + name.Length
            ? path[Quotas.Length..^name.Length]
            : null;

    private static bool IsWithin(string path, string top) =>
        path.StartsWith(top, StringComparison.Ordinal) && (path.Length == top.Length || path[top.Length] == '/');

    private static byte[] Format(long nodes, long bytes)
    {
        Span<byte> text = stackalloc byte[64];
        Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"count={nodes},bytes={bytes}", out int length);
        return text[..length].ToArray();
    }

    /// <summary>What is not there counts as -1, as it does for ZooKeeper.</summary>
    private static (long Nodes, long Bytes) Parse(ReadOnlySpan<byte> sums) => (Find(sums, "count="u8), Find(sums, "bytes="u8));

    private static long Find(ReadOnlySpan<byte> sums, ReadOnlySpan<byte> name)
    {
        int at = sums.IndexOf(name);
        return at >= 0 && Utf8Parser.TryParse(sums[(at + name.Length)..], out long value, out _) ? value : -1;
    }
}
