using System.Text;
using System.Text.Json;
using LockService.Contracts;

namespace LockService.Api.Guards;

/// <summary>Finds requests in lines of the audit (<see cref="AuditLine"/>).</summary>
internal static class AuditSearch
{
    /// <summary>The newest requests that the query asks for, newest first.</summary>
    /// <param name="texts">Lines, in each text the oldest one first.</param>
    /// <param name="query">What is asked for, and what may be shown.</param>
    internal static IReadOnlyList<AuditItem> Find(IReadOnlyList<ReadOnlyMemory<byte>> texts, AuditQuery query) =>
        [.. texts.SelectMany(lines => Find(lines, query).Take(query.Limit)).OrderByDescending(item => item.At).Take(query.Limit)];

    private static IEnumerable<AuditItem> Find(ReadOnlyMemory<byte> lines, AuditQuery query)
    {
        byte[] name = Encoding.UTF8.GetBytes(query.Name ?? "");
        while (!lines.IsEmpty)
        {
            int start = lines.Span[..^1].LastIndexOf((byte)'\n') + 1;
            ReadOnlyMemory<byte> line = lines[start..];
            lines = lines[..start];
            // Most lines are of others, and need not be read for that.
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
            TextOf("Resource"),
            state.GetProperty("Status").GetInt32(),
            TextOf("Code"),
            TextOf("Reason")
        );

        string? TextOf(string member) => state.TryGetProperty(member, out JsonElement value) ? value.GetString() : null;
    }
}
