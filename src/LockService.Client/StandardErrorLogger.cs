using Microsoft.Extensions.Logging;

namespace LockService.Client;

/// <summary>Writes the warnings of a client that has no logger. Otherwise an acquire would wait silently for a service that is not running.</summary>
internal sealed class StandardErrorLogger : ILogger<LockServiceClient>
{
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
        try
        {
            Console.Error.WriteLine($"LockService: {formatter(state, exception)} {exception}".TrimEnd());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            // Standard error is closed, or its disk is full. That must not fail the call that logged.
        }
    }
}
