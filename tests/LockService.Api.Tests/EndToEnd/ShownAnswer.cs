using System.Text.Json;
using System.Text.RegularExpressions;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Compares an answer with what a document shows of it. There an object that ends with <c>…</c> has more members than are shown.</summary>
internal static partial class ShownAnswer
{
    private const string More = "…";

    /// <summary>Members whose values differ from run to run; their presence and kind are compared.</summary>
    private static readonly HashSet<string> s_volatile =
    [
        "leaseId",
        "fencingToken",
        "waitedMs",
        "acquiredAt",
        "expiresAt",
        "remainingMs",
        "lockDelayRemainingMs",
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
        "participant",
        "nextAt",
    ];

    /// <returns>What differs, in words; empty if nothing does.</returns>
    internal static string Difference(string shown, string answer)
    {
        if (shown.Length == 0)
        {
            return answer.Contains("/problems/", StringComparison.Ordinal) ? $"no problem is shown, but answered: {answer}" : "";
        }

        if (!shown.StartsWith('{') || !answer.StartsWith('{'))
        {
            return shown == answer ? "" : $"shown:  {shown}\nanswer: {answer}";
        }

        string complete = MoreMembers().Replace(shown, $"\"{More}\":0");
        string difference = Difference(
            "",
            JsonSerializer.Deserialize<JsonElement>(complete),
            JsonSerializer.Deserialize<JsonElement>(answer)
        );
        return difference.Length == 0 ? "" : $"{difference}\nshown:  {shown}\nanswer: {answer}";
    }

    private static string Difference(string at, JsonElement shown, JsonElement answer)
    {
        if (shown.ValueKind != answer.ValueKind)
        {
            return $"{at}: {shown.ValueKind} is shown, {answer.ValueKind} answered. ";
        }

        switch (shown.ValueKind)
        {
            case JsonValueKind.Object:
                string[] names = [.. shown.EnumerateObject().Select(member => member.Name).Where(name => name != More)];
                string[] answered = [.. answer.EnumerateObject().Select(member => member.Name)];
                bool complete = !shown.TryGetProperty(More, out _);
                return (complete ? !names.SequenceEqual(answered) : names.Except(answered).Any())
                    ? $"{at}: {string.Join(',', names)} are shown, {string.Join(',', answered)} answered. "
                    : string.Concat(names.Select(name => Difference($"{at}/{name}", shown.GetProperty(name), answer.GetProperty(name))));
            case JsonValueKind.Array:
                return shown.GetArrayLength() != answer.GetArrayLength()
                    ? $"{at}: {shown.GetArrayLength()} items are shown, {answer.GetArrayLength()} answered. "
                    : string.Concat(
                        shown
                            .EnumerateArray()
                            .Zip(answer.EnumerateArray())
                            .Select((pair, i) => Difference($"{at}/{i}", pair.First, pair.Second))
                    );
            default:
                bool same = shown.GetRawText() == answer.GetRawText() || s_volatile.Overlaps(at.Split('/'));
                return same ? "" : $"{at}: {shown} is shown, {answer} answered. ";
        }
    }

    /// <summary>The dots at the end of an object, not those at the end of a text.</summary>
    [GeneratedRegex(@"…(?=\s*\})")]
    private static partial Regex MoreMembers();
}
