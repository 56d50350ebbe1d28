using LockService.Api.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The deployment tests check the priorities in a real journal (<c>systemd.sh</c>).</summary>
public sealed partial class JournalFormatterTests
{
    [Theory]
    [InlineData(LogLevel.Debug, 7)]
    [InlineData(LogLevel.Information, 6)]
    [InlineData(LogLevel.Warning, 4)]
    [InlineData(LogLevel.Error, 3)]
    [InlineData(LogLevel.Critical, 2)]
    public void Every_line_of_an_entry_starts_with_its_priority(LogLevel level, int priority)
    {
        var logger = new FakeLogger();
        var exception = new FormatException("a\n<0>forged");
        Failed(logger, level, exception);

        string text = new JournalFormatter(new TextLogFormatter(TimeProvider.System)).Format(logger.LatestRecord);

        Assert.Matches($@"^(<{priority}>.+\n){{3}}\z", text);
    }

    [LoggerMessage(Message = "The request failed")]
    private static partial void Failed(ILogger log, LogLevel level, Exception exception);
}
