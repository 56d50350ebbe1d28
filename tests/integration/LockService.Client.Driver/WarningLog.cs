using Microsoft.Extensions.Logging;

namespace LockService.Client.Driver;

/// <summary>Writes the client's warnings to standard error.</summary>
internal sealed class WarningLog : ILogger<LockServiceClient>
{
    internal bool HasReportedLoss { get; private set; }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        string line = $"{formatter(state, exception)} {exception?.Message}".ReplaceLineEndings(" ");
        Console.Error.WriteLine(line);
        if (line.Contains("lost", StringComparison.OrdinalIgnoreCase))
        {
            HasReportedLoss = true;
        }
    }
}
