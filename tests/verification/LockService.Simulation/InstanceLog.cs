using Microsoft.Extensions.Logging;

namespace LockService.Simulation;

/// <summary>The log of one simulated instance.</summary>
/// <param name="who">The instance's name.</param>
/// <param name="journal">Receives every message, or null for none.</param>
/// <param name="onBug">
/// Receives the errors that have an exception, such as a violated invariant. The service survives them, and its clients see at most an
/// unknown outcome, which every checker must accept.
/// </param>
internal sealed class InstanceLog(string who, Journal? journal, Action<string> onBug) : ILoggerFactory, ILoggerProvider, ILogger
{
    /// <summary>Whether a report of lost writes is a bug too. It is not in a scenario, which may delete znodes on purpose.</summary>
    internal bool IsStoreDurable { get; init; }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => journal is not null || logLevel >= LogLevel.Error;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        journal?.Write(who, $"logs {formatter(state, exception)}");
        bool isFalseAlarm = IsStoreDurable && eventId.Name == "DataLost";
        if (logLevel >= LogLevel.Error && (exception is not null || isFalseAlarm))
        {
            onBug($"{who} logs \"{formatter(state, exception)}\": {exception}");
        }
    }

    public void Dispose() { }
}
