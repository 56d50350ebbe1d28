using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using LockService.Store;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The znode name of a message, which is unique within the queue's incarnation. It encodes the priority, number, expiry time and group, so
/// a listing alone shows the delivery order and which messages have expired or share a group.
/// </summary>
/// <param name="Priority">0 to 9.</param>
/// <param name="Number">Increases in enqueue order within a priority.</param>
/// <param name="ExpiresAt">
/// When the message's TTL expires, in milliseconds of the <see cref="Store.Instances.SharedClock"/>; 0 for never.
/// </param>
/// <param name="Group">The digest of its group's id, see <see cref="GroupOf"/>; null if it has none.</param>
internal readonly record struct MessageName(int Priority, long Number, long ExpiresAt, string? Group = null) : ISpanFormattable
{
    /// <summary>The number of priorities. The highest, 9, is delivered first.</summary>
    internal const int Priorities = 10;

    private const int GroupLength = 16;
    private const int NonceLength = 8;

    /// <summary>
    /// A random value chosen by the write that created the message. Restoring a backup resets the queue's next message numbers to earlier
    /// values. Without the nonce, a new message would then get the id of a message that the restore lost, and a consumer that deduplicates
    /// by id would drop the new message.
    /// </summary>
    internal uint Nonce { get; init; }

    /// <summary>The body's size in KiB, rounded down, so that a dequeue knows what fits into its response before it reads a body.</summary>
    internal int Kilobytes { get; init; }

    /// <summary>Orders messages by descending priority, then by number.</summary>
    internal static IComparer<MessageName> DeliveryOrder { get; } =
        Comparer<MessageName>.Create((left, right) => (right.Priority, left.Number).CompareTo((left.Priority, right.Number)));

    /// <summary>About the most bytes that the message's znode has.</summary>
    internal int ExpectedBytes => (Kilobytes + 1) * 1024;

    internal SegmentName Segment => new(Priority, Number / SegmentName.Size);

    /// <summary>
    /// The 64-bit digest of a group id. After a collision, which takes billions of groups, the two groups would be treated as one: they
    /// would be delivered one message at a time, and listed and purged together.
    /// </summary>
    internal static string GroupOf(string groupId) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(groupId)))[..GroupLength];

    internal static uint NewNonce() =>
        uint.Parse(RandomSource.Hex(NonceLength), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    /// <summary>Parses a message's znode name; null if it is malformed.</summary>
    internal static MessageName? Parse(ReadOnlySpan<char> text)
    {
        Span<Range> parts = stackalloc Range[6];
        int count = text.Split(parts, '-');
        long kilobytes = 0;
        if (text.EndsWith('k'))
        {
            count--;
            kilobytes = ParseNumber(text[parts[count]][..^1]) ?? 0;
        }

        if (
            count is not (3 or 4 or 5)
            || !uint.TryParse(text[parts[0]], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint nonce)
            || ParseNumber(text[parts[1]]) is not (>= 0 and < Priorities)
            || ParseNumber(text[parts[2]]) is not { } number
        )
        {
            return null;
        }

        long? expiresAt = count == 3 ? 0 : ParseNumber(text[parts[3]]);
        string? group = count == 5 ? text[parts[4]].ToString() : null;
        if (group is not null && (group.Length != GroupLength || !group.All(char.IsAsciiHexDigitLower)))
        {
            return null;
        }

        var name = new MessageName((int)ParseNumber(text[parts[1]])!, number, expiresAt ?? -1, group)
        {
            Nonce = nonce,
            Kilobytes = (int)kilobytes,
        };
        // Reject other spellings of the same values, such as numbers with leading zeros, so that each message has exactly one id.
        return expiresAt is not null && text.SequenceEqual(name.ToString()) ? name : null;
    }

    /// <summary>Parses the names in a listing, skipping malformed ones.</summary>
    internal static IEnumerable<MessageName> ParseAll(IEnumerable<string>? names) =>
        (names ?? []).Select(name => Parse(name)).OfType<MessageName>();

    /// <summary>Whether this message comes before another in <see cref="DeliveryOrder"/>.</summary>
    internal bool Precedes(MessageName other) => DeliveryOrder.Compare(this, other) < 0;

    /// <summary>Whether the message's TTL has expired at <paramref name="now"/>, a time on the shared clock.</summary>
    internal bool HasExpired(long now) => ExpiresAt != 0 && ExpiresAt <= now;

    public override string ToString() => $"{this}";

    string IFormattable.ToString(string? format, IFormatProvider? formatProvider) => ToString();

    /// <summary>Writes the name into an interpolated path or id, without an intermediate string.</summary>
    bool ISpanFormattable.TryFormat(Span<char> destination, out int charsWritten, ReadOnlySpan<char> format, IFormatProvider? provider)
    {
        string expiry = ExpiresAt == 0 && Group is null ? "" : string.Create(CultureInfo.InvariantCulture, $"-{ExpiresAt}");
        string group = Group is null ? "" : $"-{Group}";
        string size = Kilobytes == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"-{Kilobytes}k");
        return destination.TryWrite(CultureInfo.InvariantCulture, $"{Nonce:x8}-{Priority}-{Number}{expiry}{group}{size}", out charsWritten);
    }

    private static long? ParseNumber(ReadOnlySpan<char> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}
