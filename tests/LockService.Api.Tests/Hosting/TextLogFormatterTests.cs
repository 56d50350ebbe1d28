using LockService.Api.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

public sealed partial class TextLogFormatterTests
{
    [Fact]
    public void Event_is_one_line_with_its_time_and_level() =>
        Assert.Equal(
            "2026-12-24T14:03:22.000Z warn  The lock 'report' was held by a, b\n",
            Written(hasColors: false, log => Held(log, "report", "a, b"))
        );

    [Fact]
    public void Values_are_highlighted_in_a_terminal() =>
        Assert.Equal(
            "\e[90m14:03:22\e[0m \e[33mwarn \e[0m The lock '\e[36mreport\e[0m' was held by a, b\n",
            Written(hasColors: true, log => Held(log, "report", "a, b"))
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Client_input_cannot_inject_lines_or_escape_sequences(bool hasColors)
    {
        string line = Written(hasColors, log => Held(log, "a\n14:03:23 error \e[2Jb", "c"));

        Assert.Single(line, '\n');
        Assert.DoesNotContain("\e[2J", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Invisible_characters_are_escaped(bool hasColors)
    {
        Assert.Contains(@"a\u202Eb\u200F", Written(hasColors, log => Held(log, "a\u202Eb\u200F", "c")), StringComparison.Ordinal);
        Assert.Contains(@"a\u2066b", Written(hasColors, log => Failed(log, new FormatException("a\u2066b"))), StringComparison.Ordinal);
    }

    [Fact]
    public void Line_break_in_an_exception_message_cannot_start_a_log_entry()
    {
        string text = Written(hasColors: false, log => Failed(log, new FormatException("a\n2026-12-24T14:03:23.000Z error forged")));

        Assert.Single(text.Split('\n'), line => line.StartsWith("2026", StringComparison.Ordinal));
    }

    [LoggerMessage(2, LogLevel.Error, "The request failed")]
    private static partial void Failed(ILogger log, Exception exception);

    private static string Written(bool hasColors, Action<ILogger> log)
    {
        var logger = new FakeLogger();
        log(logger);
        var clock = new FakeTimeProvider(new DateTimeOffset(2026, 12, 24, 14, 3, 22, TimeSpan.Zero));
        return new TextLogFormatter(clock) { HasColors = hasColors }.Format(logger.LatestRecord);
    }

    [LoggerMessage(1, LogLevel.Warning, "The lock '{Name}' was held by {Holders}")]
    private static partial void Held(ILogger log, string name, string holders);
}
