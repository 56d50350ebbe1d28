using System.Text.RegularExpressions;
using LockService.Api.OpenApi;

namespace LockService.Api.Service;

/// <summary>
/// The explanation of each error code, taken from the embedded troubleshooting guide. It is served at the path in a problem's <c>type</c>.
/// </summary>
internal static partial class ProblemEntries
{
    private static readonly Lazy<Dictionary<string, string>> s_entries = new(Read);

    /// <returns>The explanation, or null if the code is unknown.</returns>
    internal static string? Find(string code) => s_entries.Value.GetValueOrDefault(code);

    private static Dictionary<string, string> Read()
    {
        string section = ContractDocument.ReadResource("troubleshooting.md").Split("\n## Problems by code\n")[1].Split("\n## ")[0];
        return section
            .Split("\n### ")
            .Skip(1)
            .ToDictionary(entry => entry.Split('\n')[0], entry => $"{Link().Replace(entry.Trim(), "$1")}\n", StringComparer.Ordinal);
    }

    /// <summary>Matches a Markdown link. Links are reduced to their text, because their targets are not served.</summary>
    [GeneratedRegex(@"\[([^\]]*)\]\([^)]*\)")]
    private static partial Regex Link();
}
