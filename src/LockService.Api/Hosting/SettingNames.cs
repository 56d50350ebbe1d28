using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration.EnvironmentVariables;

namespace LockService.Api.Hosting;

/// <summary>
/// Knows the names of all settings, and finds those that nobody knows: most of them are misspelt, and the service would run on without what they say.
/// </summary>
internal sealed partial class SettingNames(IConfiguration configuration)
{
    private const string Section = ApiOptions.Section;

    /// <summary>What the clients of the service read, and what <c>lockctl</c> tells the commands that it runs: they may be in the same environment.</summary>
    private static readonly HashSet<string> s_ofClients =
    [
        "LOCKSERVICE_URL",
        "LOCKSERVICE_KEY",
        "LOCKSERVICE_KEY_FILE",
        "LOCKSERVICE_NAME",
        "LOCKSERVICE_FENCING_TOKEN",
        "LOCKSERVICE_MEMBERS",
        "LOCKSERVICE_MESSAGE_ID",
        "LOCKSERVICE_DELIVERY",
    ];

    private readonly HashSet<string> _known = new(StringComparer.OrdinalIgnoreCase);

    internal IReadOnlySet<string> Known => _known;

    internal void Add(string name) => _known.Add(name);

    /// <summary>How a setting is written where it was given, or may be.</summary>
    internal string Written(string name)
    {
        string path = $"{Section}:{name}";
        return IsVariable(path) ? path.Replace(":", "__", StringComparison.Ordinal) : path;
    }

    /// <returns>A line for each, which says what was probably meant.</returns>
    internal IEnumerable<string> FindUnknown() =>
        from setting in configuration.AsEnumerable()
        where setting.Value is { Length: > 0 } && IsMeantForService(setting.Key, setting.Value) && !IsKnown(setting.Key)
        let separator = IsVariable(setting.Key) ? "__" : ":"
        select Unknown(
            setting.Key.Replace(":", separator, StringComparison.Ordinal),
            setting.Key[EndOfSection(setting.Key)..],
            Section + separator
        );

    /// <param name="written">All that was given.</param>
    /// <param name="name">The part of it that should be one of the names.</param>
    /// <param name="prefix">What has to stand before a name there.</param>
    internal string Unknown(string written, string name, string prefix)
    {
        string advice = Nearest(name) is { } known
            ? $"Did you mean {prefix}{known}?"
            : "Remove it, or find the right one in docs/configuration.md.";
        return $"{written}: there is no such setting. {advice}";
    }

    /// <summary>Whether nobody else can be meant.</summary>
    internal bool IsMeantForService(string path, string value)
    {
        if (HasPrefix(path))
        {
            return !s_ofClients.Contains(path) && !OfService().IsMatch($"{path}={value}");
        }

        // A wrong letter in the section's name. Other programs have sections with similar names, so all else must be right.
        return EndOfSection(path) is > 0 and var end
            && _known.Contains(path[(end + 1)..])
            && Distance(path[..end].ToUpperInvariant(), Section.ToUpperInvariant()) == 1;
    }

    private static bool HasPrefix(string path) =>
        path.StartsWith(Section, StringComparison.OrdinalIgnoreCase) && path.Length > Section.Length && path[Section.Length] is ':' or '_';

    private static int EndOfSection(string path) => HasPrefix(path) ? Section.Length : path.IndexOf(':', StringComparison.Ordinal);

    private bool IsKnown(string path) =>
        path.StartsWith($"{Section}:", StringComparison.OrdinalIgnoreCase) && _known.Contains(path[(Section.Length + 1)..]);

    private string? Nearest(string name)
    {
        string given = Separators().Replace(name, "").ToUpperInvariant();
        return (
            from known in _known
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

    /// <summary>How many letters are missing, too many, wrong, or in the place of their neighbour.</summary>
    private static int Distance(string a, string b)
    {
        int[,] steps = new int[a.Length + 1, b.Length + 1];
        for (int i = 0; i <= a.Length; i++)
        {
            for (int j = 0; j <= b.Length; j++)
            {
                steps[i, j] =
                    i == 0 || j == 0
                        ? i + j
                        : Math.Min(Math.Min(steps[i - 1, j], steps[i, j - 1]) + 1, steps[i - 1, j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    steps[i, j] = Math.Min(steps[i, j], steps[i - 2, j - 2] + 1);
                }
            }
        }

        return steps[a.Length, b.Length];
    }

    private bool IsVariable(string path) =>
        (configuration as IConfigurationRoot)?.Providers.LastOrDefault(provider => provider.TryGet(path, out _))
        is EnvironmentVariablesConfigurationProvider;

    [GeneratedRegex("[_:.-]")]
    private static partial Regex Separators();

    /// <summary>
    /// What Kubernetes and Docker's links tell every container of a service that is called lockservice, or lockservice-something. A port of the
    /// operator's own is a number.
    /// </summary>
    [GeneratedRegex(@"^LOCKSERVICE_(\w+_)?(SERVICE_(HOST|PORT(_\w+)?)=|PORT=\w+://|PORT_\d+_(TCP|UDP|SCTP)(_\w+)?=|ENV_|NAME=/)")]
    private static partial Regex OfService();
}
