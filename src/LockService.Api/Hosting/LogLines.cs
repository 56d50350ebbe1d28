using System.Collections;
using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace LockService.Api.Hosting;

/// <summary>Logs for people: a line for each event, with the time, the level and what happened. In a terminal names stand out.</summary>
internal sealed partial class LogLines(TimeProvider clock) : ConsoleFormatter(FormatterName)
{
    /// <summary>How the framework's settings call it.</summary>
    internal const string FormatterName = "lines";

    private const string Dim = "\e[90m";
    private const string Cyan = "\e[36m";
    private const string Plain = "\e[0m";

    /// <summary>Whether to use colours. Default: in a terminal, unless its user has set <c>NO_COLOR</c>.</summary>
    internal bool HasColors { get; init; } =
        !Console.IsOutputRedirected
        && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"))
        && Environment.GetEnvironmentVariable("TERM") != "dumb";

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        (string level, string color) = logEntry.LogLevel switch
        {
            LogLevel.Trace or LogLevel.Debug => ("debug", Dim),
            LogLevel.Information => ("info ", "\e[32m"),
            LogLevel.Warning => ("warn ", "\e[33m"),
            _ => ("error", "\e[31m"),
        };
        string text =
            HasColors
            && logEntry.State is IReadOnlyList<KeyValuePair<string, object?>> values
            && values.Count > 0
            && values[^1].Value is string template
                ? WithNames(template, values)
                : Clean(logEntry.Formatter(logEntry.State, logEntry.Exception));
        textWriter.WriteLine(
            HasColors
                ? $"{Dim}{clock.GetLocalNow():HH:mm:ss}{Plain} {color}{level}{Plain} {text}"
                : $"{clock.GetUtcNow():yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {level} {text}"
        );
        if (logEntry.Exception is { } exception)
        {
            // Only mistakes of the service have one, and who is to find them needs all of it.
            textWriter.WriteLine(Escapes().Replace(exception.ToString(), ""));
        }
    }

    /// <summary>The message with its values, of which those stand out that are a single word: names, addresses, numbers.</summary>
    private static string WithNames(string template, IReadOnlyList<KeyValuePair<string, object?>> values) =>
        Placeholder()
            .Replace(template, match =>
            {
                object? value = values.FirstOrDefault(one => one.Key == match.Groups["name"].Value).Value;
                string text = Clean(
                    value switch
                    {
                        IFormattable number => number.ToString(match.Groups["format"].Value, CultureInfo.InvariantCulture),
                        IEnumerable several and not string => string.Join(", ", several.Cast<object?>()),
                        _ => $"{value}",
                    }
                );
                return text.Contains(' ', StringComparison.Ordinal) ? text : $"{Cyan}{text}{Plain}";
            });

    /// <summary>What callers sent must neither begin a line of its own nor command the terminal.</summary>
    private static string Clean(string text) => Escapes().Replace(text.ReplaceLineEndings(" "), "");

    [GeneratedRegex(@"\{(?<name>\w+)(?::(?<format>[^{}]*))?\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"[\p{Cc}-[\n\t]]")]
    private static partial Regex Escapes();
}
