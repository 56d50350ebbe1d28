using System.Collections;
using System.Globalization;
using System.Text.RegularExpressions;
using LockService.Contracts;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace LockService.Api.Hosting;

/// <summary>
/// The human-readable log format: one line per event with time, level and message. In a terminal, values are highlighted.
/// </summary>
internal sealed partial class TextLogFormatter(TimeProvider clock) : ConsoleFormatter(FormatterName)
{
    /// <summary>The formatter's name in the console logger's options.</summary>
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
            // Indented, so that a line break in client input quoted by the exception cannot start a forged log entry.
            textWriter.WriteLine(PrintableText.EscapeLines(exception.ToString()).ReplaceLineEndings("\n    "));
        }
    }

    /// <summary>Formats the message and highlights the values that have no spaces, such as names, addresses and numbers.</summary>
    private static string WithNames(string template, IReadOnlyList<KeyValuePair<string, object?>> values) =>
        Placeholder()
            .Replace(template, match =>
            {
                object? value = values.FirstOrDefault(pair => pair.Key == match.Groups["name"].Value).Value;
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

    /// <summary>
    /// Removes line breaks and escapes unprintable characters, so that client input cannot forge or disguise log lines.
    /// </summary>
    private static string Clean(string text) => PrintableText.Escape(text.ReplaceLineEndings(" "));

    [GeneratedRegex(@"\{(?<name>\w+)(?::(?<format>[^{}]*))?\}")]
    private static partial Regex Placeholder();
}
