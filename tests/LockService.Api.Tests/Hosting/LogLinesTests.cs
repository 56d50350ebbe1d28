using LockService.Api.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Api.Tests.Hosting;

public sealed partial class LogLinesTests
{
    [Fact]
    public void An_event_is_a_line_with_its_time_and_level() =>
        Assert.Equal(
            "2026-12-24T14:03:22.000Z warn  The lock 'report' was held by a, b\n",
            Written(hasColors: false, log => Held(log, "report", "a, b"))
        );

    [Fact]
    public void In_a_terminal_names_stand_out() =>
        Assert.Equal(
            "\e[90m14:03:22\e[0m \e[33mwarn \e[0m The lock '\e[36mreport\e[0m' was held by a, b\n",
            Written(hasColors: true, log => Held(log, "report", "a, b"))
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_callers_sent_begins_no_line_and_commands_no_terminal(bool hasColors)
    {
        string line = Written(hasColors, log => Held(log, "a\n14:03:23 error \e[2Jb", "c"));

        Assert.Single(line, '\n');
        Assert.DoesNotContain("\e[2J", line, StringComparison.Ordinal);
    }

    private static string Written(bool hasColors, Action<ILogger> log)
    {
        var output = new StringWriter { NewLine = "\n" };
        log(new OneLine(new LogLines(new StoppedClock()) { HasColors = hasColors }, output));
        return output.ToString();
    }

    [LoggerMessage(1, LogLevel.Warning, "The lock '{Name}' was held by {Holders}")]
    private static partial void Held(ILogger log, string name, string holders);

    private sealed class StoppedClock : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

        public override DateTimeOffset GetUtcNow() => new(2026, 12, 24, 14, 3, 22, TimeSpan.Zero);
    }

    private sealed class OneLine(LogLines format, TextWriter output) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => format.Write(new LogEntry<TState>(logLevel, "LockService", eventId, state, exception, formatter), null, output);
    }
}
