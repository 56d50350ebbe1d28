using System.Text.RegularExpressions;

namespace LockService.Api.Settings;

/// <summary>
/// Finds settings and arguments that nothing would read, and suggests the intended name. Most are typos, and ignoring one is dangerous:
/// an instance with a misspelled connect string would start on its own embedded store.
/// </summary>
internal static partial class UnknownSettings
{
    private const string Section = Setting.Section;

    private static readonly HashSet<string> s_known = new(
        SettingsSetup.Properties.Select(property => property.Name),
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>The client libraries read these variables and <c>lockctl</c> sets them, possibly in the service's environment.</summary>
    private static readonly HashSet<string> s_clientVariables =
    [
        "LOCKSERVICE_URL",
        "LOCKSERVICE_KEY",
        "LOCKSERVICE_KEY_FILE",
        "LOCKSERVICE_CLIENT_CERT_FILE",
        "LOCKSERVICE_CLIENT_KEY_FILE",
        "LOCKSERVICE_CA_FILE",
        "LOCKSERVICE_NAME",
        "LOCKSERVICE_FENCING_TOKEN",
        "LOCKSERVICE_PERIOD",
        "LOCKSERVICE_MEMBERS",
        "LOCKSERVICE_MESSAGE_ID",
        "LOCKSERVICE_DELIVERY",
        "LOCKSERVICE_GROUP_ID",
        "LOCKSERVICE_SCHEDULED_AT",
    ];

    /// <summary>The framework's own keys and sections that may appear on the command line.</summary>
    private static readonly HashSet<string> s_frameworkKeys = new(StringComparer.OrdinalIgnoreCase)
    {
        "urls",
        "http_ports",
        "https_ports",
        "preferHostingUrls",
        "Kestrel",
        "Logging",
        "environment",
        "contentRoot",
        "applicationName",
    };

    internal static IEnumerable<string> InConfiguration(IConfiguration configuration) =>
        configuration
            .AsEnumerable()
            .Where(entry => !string.IsNullOrEmpty(entry.Value) && IsMeantForService(entry.Key, entry.Value) && !IsKnown(entry.Key))
            .Select(entry => DescribeKey(configuration, entry.Key))
            .Distinct();

    /// <summary>Finds arguments without a value, and unknown arguments that <see cref="InConfiguration"/> does not report.</summary>
    internal static IEnumerable<string> InCommandLine(string[] args)
    {
        for (int i = 0; i < args.Length; i++)
        {
            string name = args[i].Split('=')[0];
            bool hasValue = name.Length < args[i].Length;
            bool valueIsNext = !hasValue && i + 1 < args.Length && !args[i + 1].StartsWith("--", StringComparison.Ordinal);
            if (!name.StartsWith("--", StringComparison.Ordinal) || !IsConfigurationKey(name[2..]))
            {
                yield return Describe(name, name.Split(':')[^1], $"--{Section}:");
            }
            else if (!hasValue && !valueIsNext)
            {
                yield return $"{name}: its value is missing.";
            }

            if (valueIsNext)
            {
                i++;
            }
        }
    }

    private static bool IsConfigurationKey(string key) =>
        s_frameworkKeys.Contains(key.Split(':')[0])
        || key.StartsWith("OTEL_", StringComparison.OrdinalIgnoreCase)
        // WebApplicationFactory passes each parent section of a setting as an argument with an empty value.
        || key.Equals(Section, StringComparison.OrdinalIgnoreCase)
        || IsMeantForService(key, "");

    private static string DescribeKey(IConfiguration configuration, string key)
    {
        string separator = SettingsBinder.IsEnvironmentVariable(configuration, key) ? "__" : ":";

        // The configuration flattens an array into the keys NAME:0, NAME:1 and so on.
        if (key.Split(':') is [var section, var name, var index, ..] && IsKnown($"{section}:{name}") && int.TryParse(index, out _))
        {
            return $"{section}{separator}{name}: {Setting.ArrayError}";
        }

        return Describe(SettingsBinder.Spelling(configuration, key), key[EndOfSection(key)..], Section + separator);
    }

    private static string Describe(string written, string name, string prefix)
    {
        string advice = FindNearest(name) is { } known
            ? $"Did you mean {prefix}{known}?"
            : "Remove it, or find the right one in docs/reference/settings.md.";
        return $"{written}: there is no such setting. {advice}";
    }

    private static bool IsMeantForService(string key, string value)
    {
        if (HasPrefix(key))
        {
            return !s_clientVariables.Contains(key) && !ContainerLinkVariable().IsMatch($"{key}={value}");
        }

        // A typo in the section name. Other programs have similar section names, so the rest of the key must match a setting exactly.
        int end = EndOfSection(key);
        return end > 0 && s_known.Contains(key[(end + 1)..]) && Distance(key[..end].ToUpperInvariant(), Section.ToUpperInvariant()) == 1;
    }

    private static bool HasPrefix(string key) =>
        key.StartsWith(Section, StringComparison.OrdinalIgnoreCase) && key.Length > Section.Length && key[Section.Length] is ':' or '_';

    private static int EndOfSection(string key) => HasPrefix(key) ? Section.Length : key.IndexOf(':', StringComparison.Ordinal);

    private static bool IsKnown(string key) =>
        key.StartsWith($"{Section}:", StringComparison.OrdinalIgnoreCase) && s_known.Contains(key[(Section.Length + 1)..]);

    private static string? FindNearest(string name)
    {
        string given = Separators().Replace(name, "").ToUpperInvariant();
        return (
            from known in s_known
            let whole = known.ToUpperInvariant()
            let distance = Distance(given, whole)
            where given.Length > 2
            where
                distance <= Math.Min(2, given.Length / 3)
                || given.StartsWith(whole, StringComparison.Ordinal)
                || whole.StartsWith(given, StringComparison.Ordinal)
            orderby distance, known.Length
            select known
        ).FirstOrDefault();
    }

    /// <summary>The Damerau-Levenshtein distance: the number of insertions, deletions, substitutions and swaps of adjacent letters.</summary>
    private static int Distance(string a, string b)
    {
        int[,] steps = new int[a.Length + 1, b.Length + 1];
        for (int i = 0; i <= a.Length; i++)
        {
            for (int j = 0; j <= b.Length; j++)
            {
                if (i == 0 || j == 0)
                {
                    steps[i, j] = i + j;
                    continue;
                }

                int substitution = a[i - 1] == b[j - 1] ? 0 : 1;
                steps[i, j] = Math.Min(Math.Min(steps[i - 1, j], steps[i, j - 1]) + 1, steps[i - 1, j - 1] + substitution);
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    steps[i, j] = Math.Min(steps[i, j], steps[i - 2, j - 2] + 1);
                }
            }
        }

        return steps[a.Length, b.Length];
    }

    [GeneratedRegex("[_:.-]")]
    private static partial Regex Separators();

    /// <summary>
    /// The variables that Kubernetes and Docker links inject for a service named <c>lockservice</c> or <c>lockservice-*</c>. Their
    /// <c>_PORT</c> value is a URL, which distinguishes it from a port number that an operator set.
    /// </summary>
    [GeneratedRegex(@"^LOCKSERVICE_(\w+_)?(SERVICE_(HOST|PORT(_\w+)?)=|PORT=\w+://|PORT_\d+_(TCP|UDP|SCTP)(_\w+)?=|ENV_|NAME=/)")]
    private static partial Regex ContainerLinkVariable();
}
