using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Engine;

namespace LockService.Recipes;

/// <summary>Configuration keys as documents: lines that tell of the last versions. Their bodies are in nodes of their own, which never change.</summary>
internal static class ConfigKind
{
    internal static DocumentKind<ConfigKey?, StoredVersion> Instance { get; } =
        new("config", ConfigKey.TryParse, static key => key!.Lines, StoredVersionJson.Default.StoredVersion);
}

/// <summary>A configuration key.</summary>
/// <remarks>
/// Each version is written once, as a line of JSON, and then carried along as it is: who reads a key needs the first line only, and who puts a new version adds one.
/// </remarks>
internal sealed class ConfigKey
{
    /// <summary>Versions that are kept.</summary>
    internal const int MaxVersions = 20;

    private readonly Lazy<IReadOnlyList<StoredVersion>> _versions;

    private ConfigKey(ReadOnlyMemory<byte> lines, StoredVersion newest, Func<IReadOnlyList<StoredVersion>> versions)
    {
        (Lines, Newest) = (lines, newest);
        _versions = new(versions, LazyThreadSafetyMode.PublicationOnly);
    }

    /// <summary>The last versions as they are stored, newest first.</summary>
    internal ReadOnlyMemory<byte> Lines { get; }

    internal StoredVersion Newest { get; }

    /// <summary>The last versions, newest first.</summary>
    internal IReadOnlyList<StoredVersion> Versions => _versions.Value;

    /// <summary>The key with a newer version; see <see cref="NewConfig.ReplacesSameComment"/>.</summary>
    internal static ConfigKey With(ConfigKey? before, StoredVersion newest, bool replacesSameComment)
    {
        int replaced = replacesSameComment && before?.Newest.Comment == newest.Comment ? 1 : 0;
        IReadOnlyList<StoredVersion> versions = [newest, .. (before?.Versions ?? []).Skip(replaced).Take(MaxVersions - 1)];
        ReadOnlySpan<byte> all = before is null ? default : before.Lines.Span;
        ReadOnlySpan<byte> older = all[EndOfLine(all, replaced)..EndOfLine(all, replaced + versions.Count - 1)];
        byte[] lines = [.. JsonSerializer.SerializeToUtf8Bytes(newest, StoredVersionJson.Default.StoredVersion), (byte)'\n', .. older];
        return new(lines, newest, () => versions);
    }

    /// <returns>Null if the data is something else.</returns>
    internal static ConfigKey? TryParse(ReadOnlyMemory<byte> lines)
    {
        try
        {
            return EndOfLine(lines.Span, 1) is > 0 and var end && Parse(lines[..end]) is { Version: > 0 } newest
                ? new(lines, newest, () => ParseAll(lines))
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The bodies that this key has and another state of it has not.</summary>
    internal IEnumerable<string> BodiesMissingIn(ConfigKey? other)
    {
        // What both have is mostly the same objects. To compare their bodies would take as long as all the rest of a change.
        IReadOnlyList<StoredVersion> kept = other?.Versions ?? [];
        return Versions
            .Where(one => !kept.Any(same => ReferenceEquals(same, one)))
            .Select(one => one.Body)
            .Distinct()
            .Where(body => !kept.Any(same => same.Body == body));
    }

    private static StoredVersion Parse(ReadOnlyMemory<byte> line) =>
        JsonSerializer.Deserialize(line.Span, StoredVersionJson.Default.StoredVersion)!;

    private static List<StoredVersion> ParseAll(ReadOnlyMemory<byte> lines)
    {
        var versions = new List<StoredVersion>();
        for (int end; !lines.IsEmpty; lines = lines[end..])
        {
            end = EndOfLine(lines.Span, 1);
            versions.Add(Parse(lines[..end]));
        }

        return versions;
    }

    /// <summary>Where some lines end, their last separator included; the end of all if there are not so many.</summary>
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

/// <summary>One version of a configuration key.</summary>
/// <param name="Version">Counts from 1 for the key's life.</param>
/// <param name="Body">The name of the node that has the body; several versions can have the same.</param>
/// <param name="Size">The body's bytes.</param>
/// <param name="ContentType">What the body is.</param>
/// <param name="At">When it was put, by the wall clock of an instance; for people to read.</param>
/// <param name="By">Who put it.</param>
/// <param name="Comment">Why; null if nothing was said.</param>
/// <param name="BoundTo">The holder whose lease takes the key along when it ends, while this is the newest version; null for none.</param>
internal sealed record StoredVersion(
    long Version,
    string Body,
    int Size,
    string ContentType,
    DateTimeOffset At,
    string By,
    string? Comment,
    string? BoundTo
)
{
    /// <summary>What the pieces of the body take (<see cref="Recipes.BodyPieces"/>); null if it is in one node.</summary>
    public int? PiecesBytes { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(StoredVersion))]
internal sealed partial class StoredVersionJson : JsonSerializerContext;
