using System.Globalization;
using System.Text.RegularExpressions;

namespace LockService.Api.Telemetry;

/// <summary>
/// Makes the <c>OTEL_</c> variables behave as OpenTelemetry's specification says: an empty variable is unset, a timeout of 0 is no limit,
/// and an invalid value is ignored with a warning. The .NET SDK throws on some invalid values, and ignores the others silently.
/// </summary>
/// <param name="HasEndpoint">Whether telemetry is exported to a collector.</param>
/// <param name="Warnings">One message for each ignored variable. None contains a header or a URL, which can contain a credential.</param>
internal sealed partial record TelemetryVariables(bool HasEndpoint, IReadOnlyList<string> Warnings)
{
    /// <summary>The SDK's default for the size of a batch, which must not exceed that of its queue.</summary>
    private const int BatchSize = 512;

    /// <summary>The SDK's default for the size of a queue.</summary>
    private const int QueueSize = 2048;

    private static readonly Dictionary<string, string> s_defaults = new()
    {
        // Follow the client's sampling decision; without one, sample 1 % of requests.
        ["OTEL_TRACES_SAMPLER"] = "parentbased_traceidratio",
        ["OTEL_TRACES_SAMPLER_ARG"] = "0.01",
        // Shutdown flushes metrics, traces and logs in turn, and must finish within 10 s even if the collector hangs.
        ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "2000",
    };

    /// <summary>Rewrites the variables in the configuration, from which the SDK reads them.</summary>
    internal static TelemetryVariables Normalize(IConfiguration configuration)
    {
        List<string> warnings = [];
        bool hasEndpoint = false;
        foreach ((string key, string? given) in configuration.AsEnumerable().ToArray())
        {
            string name = key.ToUpperInvariant();
            if (!name.StartsWith("OTEL_", StringComparison.Ordinal))
            {
                continue;
            }

            string? value = string.IsNullOrWhiteSpace(given) ? null : given.Trim();
            if (value is not null && FindExpectation(name, value) is { } expected)
            {
                warnings.Add($"{key} is ignored, because it is not {expected}.");
                value = null;
            }

            hasEndpoint |= value is not null && Endpoint().IsMatch(name);
            configuration[key] = value is null ? null : ForSdk(name, value);
        }

        foreach ((string name, string value) in s_defaults)
        {
            configuration[name] ??= value;
        }

        foreach (string processor in (string[])["OTEL_BSP", "OTEL_BLRP"])
        {
            string batch = $"{processor}_MAX_EXPORT_BATCH_SIZE";
            int queue = ParseInteger(configuration[$"{processor}_MAX_QUEUE_SIZE"]) ?? QueueSize;
            configuration[batch] = $"{Math.Min(ParseInteger(configuration[batch]) ?? BatchSize, queue)}";
        }

        return new TelemetryVariables(hasEndpoint, warnings);
    }

    /// <returns>What the value should be; null if it is valid.</returns>
    private static string? FindExpectation(string name, string value) =>
        name.Split('_') switch
        {
            [.., "ENDPOINT"] when Endpoint().IsMatch(name) && !IsHttpUrl(value) => "a URL that starts with http:// or https://",
            [.., "HEADERS"] when !AreHeaders(value) =>
                "a list of distinct headers other than User-Agent, such as Authorization=Bearer%20TOKEN,Tenant=a",
            [.., "PROTOCOL"] when value.ToLowerInvariant() is not ("grpc" or "http/protobuf") => "grpc or http/protobuf",
            [.., "SAMPLER"] when !Sampler().IsMatch(value) => "always_on, always_off or traceidratio, each optionally after parentbased_",
            [.., "SAMPLER", "ARG"] when !IsRatio(value) => "a number from 0 to 1",
            [.., "OTLP", _, "TIMEOUT"] => "supported. Set OTEL_EXPORTER_OTLP_TIMEOUT, which applies to all signals",
            [.., "TIMEOUT"] when ParseInteger(value) is not >= 0 => "a number of milliseconds, or 0 for no limit",
            [.., "EXPORT", "INTERVAL"] when ParseInteger(value) is not (> 0 or -1) => "a positive number of milliseconds, or -1 for never",
            [_, "BSP" or "BLRP", .., "DELAY" or "SIZE"] when ParseInteger(value) is not > 0 => "a positive integer",
            [.., "LIMIT"] when ParseInteger(value) is not >= 0 => "an integer of at least 0",
            _ => null,
        };

    private static string ForSdk(string name, string value) =>
        name.Split('_')[^1] switch
        {
            "TIMEOUT" when ParseInteger(value) == 0 => $"{int.MaxValue}",
            "PROTOCOL" => value.ToLowerInvariant(),
            _ => value,
        };

    private static int? ParseInteger(string? value) => int.TryParse(value, CultureInfo.InvariantCulture, out int number) ? number : null;

    private static bool IsRatio(string value) =>
        double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out double ratio) && ratio is >= 0 and <= 1;

    private static bool IsHttpUrl(string value) => Uri.TryCreate(value, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https";

    /// <summary>The SDK decodes the list before it splits it, and adds a User-Agent of its own.</summary>
    private static bool AreHeaders(string value)
    {
        using var request = new HttpRequestMessage();
        HashSet<string> names = new(StringComparer.OrdinalIgnoreCase) { "User-Agent" };
        return Uri.UnescapeDataString(value.EndsWith(',') ? value[..^1] : value)
            .Split(',')
            .All(header =>
                header.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var text]
                && names.Add(name)
                && !text.Any(char.IsControl)
                && request.Headers.TryAddWithoutValidation(name, text)
            );
    }

    [GeneratedRegex(@"^OTEL_EXPORTER_OTLP_(TRACES_|METRICS_|LOGS_)?ENDPOINT\z")]
    private static partial Regex Endpoint();

    [GeneratedRegex(@"^(parentbased_)?(always_on|always_off|traceidratio)\z", RegexOptions.IgnoreCase)]
    private static partial Regex Sampler();
}
