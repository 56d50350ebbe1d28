using System.Text.Json;
using LockService.Contracts.Audit;

namespace LockService.Api.Guards;

/// <summary>Searches the lines that <see cref="AuditLine"/> produced.</summary>
internal static class AuditSearch
{
    /// <summary>Returns the most recent matching records, newest first.</summary>
    /// <param name="texts">Buffers of lines, each ordered oldest first.</param>
    /// <param name="query">The filters and the client's permissions.</param>
    internal static IReadOnlyList<AuditItem> Find(IReadOnlyList<ReadOnlyMemory<byte>> texts, AuditQuery query) =>
        [.. texts.SelectMany(lines => Find(lines, query).Take(query.Limit)).OrderByDescending(item => item.At).Take(query.Limit)];

    private static IEnumerable<AuditItem> Find(ReadOnlyMemory<byte> lines, AuditQuery query)
    {
        byte[] name = AuditLine.Encode(query.Name ?? "").ToArray();
        while (!lines.IsEmpty)
        {
            int start = lines.Span[..^1].LastIndexOf((byte)'\n') + 1;
            ReadOnlyMemory<byte> line = lines[start..];
            lines = lines[..start];
            // A byte search for the name avoids parsing most lines.
            if (line.Span.IndexOf(name) >= 0 && query.Show(Read(line)) is { } item)
            {
                yield return item;
            }
        }
    }

    private static AuditItem Read(ReadOnlyMemory<byte> line)
    {
        using JsonDocument document = JsonDocument.Parse(line);
        JsonElement state = document.RootElement.GetProperty("State");
        return new AuditItem(
            document.RootElement.GetProperty("Timestamp").GetDateTimeOffset(),
            TextOf("Principal"),
            TextOf("Address")!,
            TextOf("Method")!,
            TextOf("Route")!,
            TextOf("Kind"),
            state.TryGetProperty("Resources", out JsonElement names) ? [.. names.EnumerateArray().Select(name => name.GetString()!)] : null,
            state.GetProperty("Status").GetInt32(),
            TextOf("Code"),
            TextOf("Reason")
        )
        {
            Owner = TextOf("Owner"),
        };

        string? TextOf(string member) => state.TryGetProperty(member, out JsonElement value) ? value.GetString() : null;
    }
}
