using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Recipes.Queueing;

/// <summary>
/// What identifies a message within the life of a queue: its priority, its number among those of that priority, when it ends, and its group. It is the
/// name of all nodes of the message, so that a listing alone tells the order, which messages have had their time, and which have to wait for others. A
/// number is used once.
/// </summary>
/// <param name="Priority">0 to 9.</param>
/// <param name="Number">Rises in the order in which messages were enqueued.</param>
/// <param name="ExpiresAt">When the message ends, in milliseconds of the <see cref="Store.SharedClock"/>; 0 for never.</param>
/// <param name="Group">The digest of its group's id, see <see cref="GroupOf"/>; null if it has none.</param>
internal readonly record struct MessageName(int Priority, long Number, long ExpiresAt, string? Group = null)
{
    /// <summary>9 leaves first.</summary>
    internal const int Priorities = 10;

    private const int GroupLength = 16;

    internal SegmentName Segment => new(Priority, Number / SegmentName.Size);

    /// <summary>What names tell of a group: 64 bits. Groups that have them in common would only wait for each other.</summary>
    internal static string GroupOf(string groupId) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(groupId)))[..GroupLength];

    /// <summary>Null if it is not the name of a message.</summary>
    internal static MessageName? Parse(ReadOnlySpan<char> text)
    {
        Span<Range> parts = stackalloc Range[5];
        int count = text.Split(parts, '-');
        if (
            count is not (2 or 3 or 4)
            || ParseNumber(text[parts[0]]) is not (>= 0 and < Priorities)
            || ParseNumber(text[parts[1]]) is not { } number
        )
        {
            return null;
        }

        long? expiresAt = count == 2 ? 0 : ParseNumber(text[parts[2]]);
        string? group = count == 4 ? text[parts[3]].ToString() : null;
        if (group is not null && (group.Length != GroupLength || !group.All(char.IsAsciiHexDigitLower)))
        {
            return null;
        }

        var name = new MessageName((int)ParseNumber(text[parts[0]])!, number, expiresAt ?? -1, group);
        // Only what is written like this is one: no other spelling may lead to the same message.
        return expiresAt is not null && text.SequenceEqual(name.ToString()) ? name : null;
    }

    /// <summary>Those of a directory's names that are names of messages.</summary>
    internal static IEnumerable<MessageName> ParseAll(IEnumerable<string>? names) =>
        (names ?? []).Select(name => Parse(name)).OfType<MessageName>();

    /// <summary>Whether the message has had its time.</summary>
    internal bool HasExpired(long now) => ExpiresAt != 0 && ExpiresAt <= now;

    public override string ToString() =>
        Group is not null ? string.Create(CultureInfo.InvariantCulture, $"{Priority}-{Number}-{ExpiresAt}-{Group}")
        : ExpiresAt == 0 ? string.Create(CultureInfo.InvariantCulture, $"{Priority}-{Number}")
        : string.Create(CultureInfo.InvariantCulture, $"{Priority}-{Number}-{ExpiresAt}");

    private static long? ParseNumber(ReadOnlySpan<char> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}

/// <summary>A stretch of numbers of one priority whose nodes share a directory, so that no listing is longer than that.</summary>
internal readonly record struct SegmentName(int Priority, long Index)
{
    /// <summary>Numbers in a segment.</summary>
    internal const int Size = 1_024;

    /// <summary>The first number behind it.</summary>
    internal long End => (Index + 1) * Size;

    /// <summary>Null if it is not the name of a segment.</summary>
    internal static SegmentName? Parse(string text) =>
        MessageName.Parse(text) is { ExpiresAt: 0, Group: null } parsed ? new SegmentName(parsed.Priority, parsed.Number) : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Priority}-{Index}");
}
