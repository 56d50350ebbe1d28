using LockService.Store.Background;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Sessions;

/// <summary>
/// Drops the lines of <see cref="BackgroundFailure"/> while the instance is unready. Every sweep, timer and watcher then fails about once a
/// second, and those lines would bury the one of <see cref="OutageLog"/>, which names the cause.
/// </summary>
internal sealed class OutageLogFilter(ILoggerFactory inner, Func<bool> isReady) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), isReady);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>Does nothing, because the host owns the inner factory.</summary>
    public void Dispose() { }

    private sealed class Logger(ILogger inner, Func<bool> isReady) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (eventId.Name != nameof(BackgroundFailure) || isReady())
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
