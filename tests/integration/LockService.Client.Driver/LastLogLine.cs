using Microsoft.Extensions.Logging;

namespace LockService.Client.Driver;

/// <summary>Keeps the latest line that the client has logged.</summary>
internal sealed class LastLogLine : ILogger<LockServiceClient>
{
    internal string Last { get; private set; } = "";

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Last = formatter(state, exception);
}
