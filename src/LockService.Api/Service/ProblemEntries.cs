using System.Text.RegularExpressions;

namespace LockService.Api.Service;

/// <summary>What each problem means and what to do, from docs/troubleshooting.md. The service answers with them at the address that a problem has as its type.</summary>
internal static partial class ProblemEntries
{
    private static readonly Lazy<Dictionary<string, string>> s_entries = new(Read);

    /// <returns>Null if there is no such code.</returns>
    internal static string? Find(string code) => s_entries.Value.GetValueOrDefault(code);

    private static Dictionary<string, string> Read()
    {
        using var page = new StreamReader(typeof(ProblemEntries).Assembly.GetManifestResourceStream("troubleshooting.md")!);
        string section = page.ReadToEnd().Split("\n## Problems by code\n")[1].Split("\n## ")[0];
        return section
            .Split("\n### ")
            .Skip(1)
            .ToDictionary(entry => entry.Split('\n')[0], entry => $"{Link().Replace(entry.Trim(), "$1")}\n", StringComparer.Ordinal);
    }

    /// <summary>Leads from page to page, and nowhere from an answer of the service.</summary>
    [GeneratedRegex(@"\[([^\]]*)\]\([^)]*\)")]
    private static partial Regex Link();
}
