using System.ComponentModel.DataAnnotations;
using System.Text.RegularExpressions;

namespace LockService.Api.Settings;

/// <summary>Settings of the process and its HTTP server.</summary>
internal sealed partial class ServerOptions : IValidatableObject
{
    /// <summary>
    /// A path prefix under which all endpoints are served, such as <c>/shard-a</c>. Requests without the prefix are served too, so probes
    /// and metrics scrapers need no change. Default: none.
    /// </summary>
    public string? PathBase { get; set; }

    /// <summary>
    /// The maximum number of HTTP connections in use. Further connections are served only for health probes,
    /// renewals and releases. Each connection costs memory and a file descriptor. Default: 10,000.
    /// </summary>
    [Range(1, 1_000_000)]
    public int MaxConnections { get; set; } = 10_000;

    /// <summary>
    /// The maximum number of waiters on this instance. It applies separately to waiters for leases and for messages. Each
    /// recipe also has its own limit of this size on listeners for changes, such as event streams. Default: 10,000.
    /// </summary>
    [Range(1, 10_000)]
    public int MaxWaiters { get; set; } = 10_000;

    /// <summary>How long the service keeps serving after readiness starts to fail, so that load balancers notice. Default: 1 s.</summary>
    [Range(0, 5_000)]
    public int DrainDelayMs { get; set; } = 1_000;

    /// <summary>The format of the console log. Default: text in a terminal, JSON when the output is redirected.</summary>
    public LogFormat? LogFormat { get; set; }

    /// <summary>A JSON file with log levels and <see cref="QuotaOptions"/> that is reloaded while the service runs. Default: none.</summary>
    public string? SettingsFile { get; set; }

    internal bool HasJsonLogs => LogFormat is { } format ? format == Settings.LogFormat.Json : Console.IsOutputRedirected;

    /// <summary><see cref="PathBase"/> without a trailing slash. Empty if there is no prefix.</summary>
    internal PathString Prefix => new(PathBase?.TrimEnd('/'));

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (PathBase is not null && !PrefixSyntax().IsMatch(PathBase))
        {
            yield return Setting.Error(
                nameof(PathBase),
                $"'{PathBase}' is not a path such as /shard-a. Each segment must follow a slash, begin with a letter or digit, and "
                    + "contain only letters, digits, hyphens, underscores and dots."
            );
        }
    }

    /// <summary>Allows only characters that need no percent-encoding, so that proxies and clients all write the prefix the same way.</summary>
    [GeneratedRegex(@"\A(/[A-Za-z0-9][A-Za-z0-9._-]*)*/?\z")]
    private static partial Regex PrefixSyntax();
}

/// <summary>The format of the console log.</summary>
internal enum LogFormat
{
    /// <summary>One readable line per event.</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,
}
