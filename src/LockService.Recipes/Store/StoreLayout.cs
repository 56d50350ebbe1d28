using System.Globalization;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>
/// Which nodes there are under the root and what is in them, as a number. The root tells it, so that no instance takes the nodes of a version that works
/// otherwise for its own.
/// </summary>
/// <remarks><code>&lt;root&gt;   persistent; data = "layout " and the number; without data, what is there is of layout 1</code></remarks>
internal static class StoreLayout
{
    /// <summary>Raise it with every change after which this version and the one before cannot work on the same nodes.</summary>
    internal const int Number = 2;

    private const string Prefix = "layout ";

    /// <summary>The data of a root that is made.</summary>
    internal static ReadOnlyMemory<byte> Mark { get; } =
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Number}"));

    /// <summary>Makes the root if it is missing, and looks at its layout if it is not.</summary>
    /// <returns>Why this version cannot work there; null if it can.</returns>
    internal static async Task<StoreLayoutException?> CheckAsync(ZooKeeperClient client, string root, CancellationToken cancellation)
    {
        while (true)
        {
            NodeData? node = await client.GetDataAsync(root, cancellation).ConfigureAwait(false);
            switch (node)
            {
                case null:
                    // Of all who make it one succeeds, and the others find what that one wrote.
                    await NodeTree.EnsureAsync(client, root, Mark, cancellation).ConfigureAwait(false);
                    break;
                case { Data.IsEmpty: true, Stat.ChildCount: 0 }:
                    await MarkAsync(client, root, node.Stat.Version, cancellation).ConfigureAwait(false);
                    break;
                default:
                    return node.Data.Span.SequenceEqual(Mark.Span)
                        ? null
                        : new StoreLayoutException(root, Describe(node.Data.Span), $"{Prefix}{Number}");
            }
        }
    }

    /// <summary>Somebody made the root without putting anything there, so that it belongs to whoever comes first.</summary>
    private static async Task MarkAsync(ZooKeeperClient client, string root, int version, CancellationToken cancellation)
    {
        try
        {
            await client.SetDataAsync(root, Mark, version, cancellation).ConfigureAwait(false);
        }
        catch (RequestRefusedException e) when (e.Code is ErrorCode.BadVersion or ErrorCode.NoNode)
        {
            // Another instance was faster.
        }
    }

    private static string Describe(ReadOnlySpan<byte> data)
    {
        string text = Encoding.UTF8.GetString(data);
        return text.Length == 0 ? $"{Prefix}1"
            : text.StartsWith(Prefix, StringComparison.Ordinal)
            && int.TryParse(text.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out _)
                ? text
            : "data of another program";
    }
}
