using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The data of a message's znode: a line with the group ID if the message's name says that it has a group, an optional line with the trace
/// context, and the body. A trace context starts with <c>00-</c>, which no JSON body can.
/// </summary>
/// <param name="EnqueuedAtMs">When the message was enqueued, by a server's wall clock; for display only.</param>
/// <param name="GroupId">The message's group; null if it has none.</param>
/// <param name="Traceparent">The producer's trace context; null if it sent none.</param>
internal sealed record MessageContent(ReadOnlyMemory<byte> Body, long EnqueuedAtMs, string? GroupId, string? Traceparent)
{
    private const byte EndOfLine = (byte)'\n';

    internal static MessageContent Of(MessageName name, NodeData node)
    {
        ReadOnlyMemory<byte> rest = node.Data;
        string? groupId = null;
        if (name.Group is not null)
        {
            groupId = TakeLine(ref rest);
        }

        string? traceparent = null;
        if (rest.Span.StartsWith("00-"u8))
        {
            traceparent = TakeLine(ref rest);
        }

        return new MessageContent(rest, node.Stat.CreatedAt, groupId, traceparent);
    }

    internal ReadOnlyMemory<byte> ToData() => PrependLine(GroupId, PrependLine(Traceparent, Body));

    private static string? TakeLine(ref ReadOnlyMemory<byte> rest)
    {
        int end = rest.Span.IndexOf(EndOfLine);
        string? line = end < 0 ? null : Encoding.UTF8.GetString(rest.Span[..end]);
        rest = rest[(end + 1)..];
        return line;
    }

    private static ReadOnlyMemory<byte> PrependLine(string? line, ReadOnlyMemory<byte> rest) =>
        line is null ? rest : (byte[])[.. Encoding.UTF8.GetBytes(line), EndOfLine, .. rest.Span];
}
