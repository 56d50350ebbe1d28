using System.Text.Json;
using System.Text.RegularExpressions;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>
/// Compares a response with the one shown in the documentation, where an object that ends with <c>…</c> may have further fields.
/// </summary>
internal static partial class ShownResponse
{
    private const string More = "…";

    /// <summary>Fields whose values differ between runs. Only their presence and type are compared.</summary>
    private static readonly HashSet<string> s_volatile =
    [
        "leaseId",
        "fencingToken",
        "waitedMs",
        "acquiredAt",
        "expiresAt",
        "remainingMs",
        "lockDelayRemainingMs",
        "expiresInMs",
        "retryAfterMs",
        "resetMs",
        "ageMs",
        "traceId",
        "version",
        "modifiedAt",
        "messageId",
        "next",
        "enqueuedAt",
        "term",
        "electedAt",
        "generation",
        "joinedAt",
    ];

    /// <returns>A description of the differences, or an empty string if there are none.</returns>
    internal static string Difference(string shown, string response)
    {
        if (shown.Length == 0)
        {
            return response.Contains("/problems/", StringComparison.Ordinal)
                ? $"the page shows no error, but the response is: {response}"
                : "";
        }

        if (!shown.StartsWith('{') || !response.StartsWith('{'))
        {
            return shown == response ? "" : $"shown:  {shown}\nactual: {response}";
        }

        string complete = MoreMembers().Replace(shown, $"\"{More}\":0");
        string difference = Difference(
            "",
            JsonSerializer.Deserialize<JsonElement>(complete),
            JsonSerializer.Deserialize<JsonElement>(response)
        );
        return difference.Length == 0 ? "" : $"{difference}\nshown:  {shown}\nactual: {response}";
    }

    private static string Difference(string at, JsonElement shown, JsonElement response)
    {
        if (shown.ValueKind != response.ValueKind)
        {
            return $"{at}: expected {shown.ValueKind}, but got {response.ValueKind}. ";
        }

        switch (shown.ValueKind)
        {
            case JsonValueKind.Object:
                string[] names = [.. shown.EnumerateObject().Select(member => member.Name).Where(name => name != More)];
                string[] answered = [.. response.EnumerateObject().Select(member => member.Name)];
                bool complete = !shown.TryGetProperty(More, out _);
                return (complete ? !names.SequenceEqual(answered) : names.Except(answered).Any())
                    ? $"{at}: expected the fields {string.Join(',', names)}, but got {string.Join(',', answered)}. "
                    : string.Concat(names.Select(name => Difference($"{at}/{name}", shown.GetProperty(name), response.GetProperty(name))));
            case JsonValueKind.Array:
                return shown.GetArrayLength() != response.GetArrayLength()
                    ? $"{at}: expected {shown.GetArrayLength()} items, but got {response.GetArrayLength()}. "
                    : string.Concat(
                        shown
                            .EnumerateArray()
                            .Zip(response.EnumerateArray())
                            .Select((pair, i) => Difference($"{at}/{i}", pair.First, pair.Second))
                    );
            default:
                bool same = shown.GetRawText() == response.GetRawText() || s_volatile.Overlaps(at.Split('/'));
                return same ? "" : $"{at}: expected {shown}, but got {response}. ";
        }
    }

    /// <summary>Matches an ellipsis at the end of an object, but not at the end of a string.</summary>
    [GeneratedRegex(@"…(?=\s*\})")]
    private static partial Regex MoreMembers();
}
