using System.Globalization;
using System.Text;

namespace LockService.Store.Quotas;

/// <summary>
/// The number and size of all idempotency records. The instance that deletes expired records publishes the totals as the first line of
/// <c>&lt;root&gt;/idempotency</c>. ZooKeeper's quota statistics cannot provide these totals: the service already uses the statistics for
/// its whole root, and ZooKeeper does not keep correct statistics for a subtree of a tree that it already counts.
/// </summary>
/// <param name="Zxid">Records created after this transaction are not included.</param>
internal readonly record struct RecordTotals(long Count, long DataBytes, long Zxid)
{
    /// <summary>
    /// The largest data size of an ordinary record. Only requests that return large values, such as transactions, exceed it.
    /// </summary>
    internal const int SmallRecordBytes = 8 * 1024;

    /// <summary>The znode that holds the totals. Its children are the shards, the directories over which the records are spread.</summary>
    internal static string PathOf(string root) => $"{root}/idempotency";

    /// <summary>Parses the znode's data; all zeros if nothing has been published yet.</summary>
    internal static RecordTotals Parse(ReadOnlySpan<byte> data)
    {
        string[] fields = Encoding.ASCII.GetString(data).Split('\n')[0].Split(' ');
        return fields.Length == 3 ? new(Number(fields[0]), Number(fields[1]), Number(fields[2])) : default;

        static long Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : 0;
    }

    /// <summary>Formats the totals with a fixed width, so that a full store never rejects an update for growing the znode.</summary>
    internal string ToText() => string.Create(CultureInfo.InvariantCulture, $"{Count:D10} {DataBytes:D15} {Zxid:D19}");
}
