using System.Globalization;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Storage;

/// <summary>The data of a message's znode: up to two header lines, then the body.</summary>
/// <remarks>
/// The first line is the group ID, if the message's name says that it has a group. The second is <c>@</c> and a Unix time in milliseconds,
/// if a schedule enqueued the message. A JSON body cannot start with <c>@</c>.
/// </remarks>
/// <param name="Body">The body.</param>
/// <param name="EnqueuedAtMs">When the message was enqueued, by a server's wall clock; for display only.</param>
/// <param name="GroupId">The message's group; null if it has none.</param>
/// <param name="ScheduledAt">The time of the schedule run that enqueued the message; null if a client enqueued it.</param>
internal sealed record MessageContent(ReadOnlyMemory<byte> Body, long EnqueuedAtMs, string? GroupId, DateTimeOffset? ScheduledAt)
{
    private const byte EndOfLine = (byte)'\n';

    internal static MessageContent Of(MessageName name, NodeData node)
    {
        ReadOnlyMemory<byte> rest = node.Data;
        string? groupId = null;
        int end = name.Group is null ? -1 : rest.Span.IndexOf(EndOfLine);
        if (end >= 0)
        {
            groupId = Encoding.UTF8.GetString(rest.Span[..end]);
            rest = rest[(end + 1)..];
        }

        DateTimeOffset? scheduledAt = null;
        end = rest.Span.StartsWith((byte)'@') ? rest.Span.IndexOf(EndOfLine) : -1;
        if (end > 0 && long.TryParse(rest.Span[1..end], NumberStyles.None, CultureInfo.InvariantCulture, out long unixMs))
        {
            scheduledAt = DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
            rest = rest[(end + 1)..];
        }

        return new MessageContent(rest, node.Stat.CreatedAt, groupId, scheduledAt);
    }

    internal static ReadOnlyMemory<byte> ToData(ReadOnlyMemory<byte> body, string? groupId, DateTimeOffset? scheduledAt)
    {
        string header = groupId is null ? "" : $"{groupId}\n";
        if (scheduledAt is { } time)
        {
            header += string.Create(CultureInfo.InvariantCulture, $"@{time.ToUnixTimeMilliseconds()}\n");
        }

        return header.Length == 0 ? body : (byte[])[.. Encoding.UTF8.GetBytes(header), .. body.Span];
    }
}
