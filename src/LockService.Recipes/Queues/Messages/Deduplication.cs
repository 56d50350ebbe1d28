using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Recipes.Queueing;

/// <summary>
/// The keys that a queue remembers: <c>keys/&lt;shard&gt;/&lt;digest&gt;</c>, created in the unit that puts the message into the queue, with its id and
/// the end of the window; 0 if the key holds as long as the message is there. So of two messages with one key only one can be put into the queue, also if they come through different instances.
/// </summary>
internal static class Deduplication
{
    private const int DigestCharacters = 22;

    /// <summary>The node of a key; one of 256 shards keeps listings short.</summary>
    internal static string PathOf(QueueTree tree, string key)
    {
        byte[] digest = SHA256.HashData(Encoding.UTF8.GetBytes(key));
        return $"{tree.Keys}/{digest[0]:x2}/{Base64Url.EncodeToString(digest)[..DigestCharacters]}";
    }

    /// <summary>The node that tells of a message with another priority, by its first id, which id it has now.</summary>
    internal static string PathOfMoved(QueueTree tree, string firstId) => PathOf(tree, $"\n{firstId}");

    internal static byte[] DataOf(string messageId, long expiresAt) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{expiresAt} {messageId}"));

    /// <summary>The message that has the key, and until when; null if the data is not ours.</summary>
    internal static (string MessageId, long ExpiresAt)? Parse(ReadOnlyMemory<byte> data)
    {
        string[] parts = Encoding.ASCII.GetString(data.Span).Split(' ');
        return parts.Length == 2 && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long expiresAt)
            ? (parts[1], expiresAt)
            : null;
    }
}
