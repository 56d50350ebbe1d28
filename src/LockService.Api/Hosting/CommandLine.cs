namespace LockService.Api.Hosting;

/// <summary>Finds what the framework would pass over in the command line: all that it does not know, and settings without a value.</summary>
internal static class CommandLine
{
    /// <summary>What may be there besides the service's own settings.</summary>
    private static readonly HashSet<string> s_ofFramework = new(StringComparer.OrdinalIgnoreCase)
    {
        "urls",
        "http_ports",
        "https_ports",
        "Kestrel",
        "Logging",
        "environment",
        "contentRoot",
        "applicationName",
    };

    /// <returns>A line for each mistake.</returns>
    internal static IEnumerable<string> FindMistakes(IReadOnlyList<string> arguments, SettingNames names)
    {
        for (int i = 0; i < arguments.Count; i++)
        {
            string name = arguments[i].Split('=')[0];
            bool hasValue = name.Length < arguments[i].Length;
            bool valueIsNext = !hasValue && i + 1 < arguments.Count && !arguments[i + 1].StartsWith("--", StringComparison.Ordinal);
            if (!name.StartsWith("--", StringComparison.Ordinal) || !IsSetting(name[2..], names))
            {
                yield return names.Unknown(name, name.Split(':')[^1], $"--{ApiOptions.Section}:");
            }
            else if (!hasValue && !valueIsNext)
            {
                yield return $"{name}: its value is missing.";
            }

            i += valueIsNext ? 1 : 0;
        }
    }

    /// <summary>Whether a wrong name would be found among all other settings.</summary>
    private static bool IsSetting(string path, SettingNames names) =>
        s_ofFramework.Contains(path.Split(':')[0])
        || path.StartsWith("OTEL_", StringComparison.OrdinalIgnoreCase)
        || names.IsMeantForService(path, "");
}
