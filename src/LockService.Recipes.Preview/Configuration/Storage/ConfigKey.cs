using LockService.Store;

namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>The version history of a configuration key.</summary>
/// <remarks>
/// Each version is one line of JSON that is serialized once and then copied verbatim. A read parses only the first line, and a write
/// prepends one.
/// </remarks>
internal sealed class ConfigKey
{
    /// <summary>The number of versions that are retained.</summary>
    internal const int MaxVersions = 20;

    /// <summary>The versions, with null for each that is unreadable.</summary>
    private readonly Lazy<IReadOnlyList<StoredVersion?>> _versions;

    private ConfigKey(ReadOnlyMemory<byte> lines, StoredVersion newest, Func<IReadOnlyList<StoredVersion?>> versions)
    {
        (Lines, Newest) = (lines, newest);
        _versions = new(versions, LazyThreadSafetyMode.PublicationOnly);
    }

    /// <summary>The serialized versions, newest first.</summary>
    internal ReadOnlyMemory<byte> Lines { get; }

    internal StoredVersion Newest { get; }

    /// <summary>The last versions, newest first.</summary>
    /// <exception cref="UnreadableDataException">An older version is unreadable.</exception>
    internal IReadOnlyList<StoredVersion> Versions =>
        [
            .. _versions.Value.Select(version =>
                version ?? throw new UnreadableDataException(UnreadableDataException.UnreadableData("config"))
            ),
        ];

    /// <summary>Returns the history with a new version added.</summary>
    internal static ConfigKey With(ConfigKey? before, StoredVersion newest)
    {
        IReadOnlyList<StoredVersion> versions = [newest, .. (before?.Versions ?? []).Take(MaxVersions - 1)];
        ReadOnlySpan<byte> all = before is null ? default : before.Lines.Span;
        ReadOnlySpan<byte> older = all[..EndOfLine(all, versions.Count - 1)];
        byte[] lines = [.. StoredJson.Serialize(newest, StoredVersionJson.Default.StoredVersion), (byte)'\n', .. older];
        return new(lines, newest, () => versions);
    }

    /// <returns>Null if the data is not a version history.</returns>
    internal static ConfigKey? TryParse(ReadOnlyMemory<byte> lines) =>
        Parse(lines[..EndOfLine(lines.Span, 1)]) is { Version: > 0 } newest ? new(lines, newest, () => ParseAll(lines)) : null;

    /// <summary>The names of the bodies that this history refers to and the other does not.</summary>
    internal IEnumerable<string> BodiesMissingIn(ConfigKey? other)
    {
        // Most versions are the same objects in both histories. Filter by reference first, because comparing all body names is slow.
        IReadOnlyList<StoredVersion> kept = other?.Versions ?? [];
        return _versions
            .Value.OfType<StoredVersion>()
            .Where(version => !kept.Any(same => ReferenceEquals(same, version)))
            .Select(version => version.Body)
            .Distinct()
            .Where(body => !kept.Any(same => same.Body == body));
    }

    private static StoredVersion? Parse(ReadOnlyMemory<byte> line) => StoredJson.Parse(line, StoredVersionJson.Default.StoredVersion);

    private static List<StoredVersion?> ParseAll(ReadOnlyMemory<byte> lines)
    {
        var versions = new List<StoredVersion?>();
        for (int end; !lines.IsEmpty; lines = lines[end..])
        {
            end = EndOfLine(lines.Span, 1);
            versions.Add(Parse(lines[..end]));
        }

        return versions;
    }

    /// <summary>The offset just after the given number of lines, or the total length if there are fewer lines.</summary>
    private static int EndOfLine(ReadOnlySpan<byte> lines, int count)
    {
        int end = 0;
        for (int i = 0; i < count && end < lines.Length; i++)
        {
            int length = lines[end..].IndexOf((byte)'\n');
            end = length < 0 ? lines.Length : end + length + 1;
        }

        return end;
    }
}
