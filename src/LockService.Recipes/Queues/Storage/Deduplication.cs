using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The znodes of deduplication keys, <c>keys/&lt;shard&gt;/&lt;digest&gt;</c>. The write that enqueues a message also creates its key, so
/// only one of two messages with the same key can be enqueued, even through different instances. The data is the end of the window (0 for
/// "while the message exists") and the message's id.
/// </summary>
internal static class Deduplication
{
    private const int DigestCharacters = 22;

    /// <summary>The path of a key's znode. Keys are spread over 256 shards to keep listings short.</summary>
    internal static string PathOf(QueueTree tree, string key)
    {
        byte[] digest = SHA256.HashData(Encoding.UTF8.GetBytes(key));
        return $"{tree.Keys}/{digest[0]:x2}/{Base64Url.EncodeToString(digest)[..DigestCharacters]}";
    }

    /// <summary>The path of the znode that maps a message's original id to its current id after a priority change.</summary>
    internal static string PathOfMoved(QueueTree tree, string firstId) => PathOf(tree, $"\n{firstId}");

    internal static byte[] DataOf(string messageId, long expiresAt) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{expiresAt} {messageId}"));

    /// <summary>Parses a key's data; null if it is invalid.</summary>
    internal static (string MessageId, long ExpiresAt)? Parse(ReadOnlyMemory<byte> data)
    {
        string[] parts = Encoding.ASCII.GetString(data.Span).Split(' ');
        return parts.Length == 2 && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long expiresAt)
            ? (parts[1], expiresAt)
            : null;
    }
}
