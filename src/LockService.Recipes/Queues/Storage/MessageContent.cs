using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Storage;

/// <summary>The data of a message's znode: a line with the group ID if the message's name says that it has a group, then the body.</summary>
/// <param name="Body">The body.</param>
/// <param name="EnqueuedAtMs">When the message was enqueued, by a server's wall clock; for display only.</param>
/// <param name="GroupId">The message's group; null if it has none.</param>
internal sealed record MessageContent(ReadOnlyMemory<byte> Body, long EnqueuedAtMs, string? GroupId)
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

        return new MessageContent(rest, node.Stat.CreatedAt, groupId);
    }

    internal static ReadOnlyMemory<byte> ToData(ReadOnlyMemory<byte> body, string? groupId) =>
        groupId is null ? body : (byte[])[.. Encoding.UTF8.GetBytes(groupId), EndOfLine, .. body.Span];
}
