using LockService.Client;
using Microsoft.Extensions.Logging;

namespace LockService.Cli.Output;

/// <summary>What the client has to say, for whoever sits at the terminal: the same thing once, however often it happens in a row.</summary>
internal sealed class ErrorOutput : ILogger<LockServiceClient>
{
    private string? _last;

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
        string text = formatter(state, exception);
        if (IsEnabled(logLevel) && Interlocked.Exchange(ref _last, text) != text)
        {
            Write(text);
        }
    }

    /// <summary>Prints a sentence where it does not get among the results.</summary>
    internal static void Write(string text) => Console.Error.WriteLine($"lockctl: {text}");
}
