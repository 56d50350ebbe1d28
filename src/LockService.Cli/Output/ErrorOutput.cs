using System.Text;
using LockService.Client;
using LockService.Client.Leasing;
using LockService.Contracts;
using Microsoft.Extensions.Logging;

namespace LockService.Cli.Output;

/// <summary>Writes the client's warnings to standard error, and suppresses consecutive duplicates.</summary>
internal sealed class ErrorOutput : ILogger<LockServiceClient>
{
    private string? _last;

    /// <summary>The client's warning of a lost lease. It is held back, because a command that exits with 124 reports the loss itself.</summary>
    internal string? LossWarning { get; private set; }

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
        string text = $"{formatter(state, exception)} {exception?.Message}".TrimEnd();
        if (!IsEnabled(logLevel))
        {
            return;
        }

        if (eventId.Name == LeaseService.LostEvent)
        {
            LossWarning = text;
            return;
        }

        string? previous = Interlocked.Exchange(ref _last, text);
        if (previous != text)
        {
            Write(text);
        }
    }

    /// <summary>Writes a message to standard error. It may quote text that other clients chose.</summary>
    internal static unsafe void Write(string text)
    {
        string line = $"lockctl: {PrintableText.EscapeLines(text)}{Environment.NewLine}";
        if (OperatingSystem.IsWindows())
        {
            Console.Error.Write(line);
            return;
        }

        // The Console class would change the keypad mode of the job's terminal, and throw if the stream is closed or its disk is full.
        byte[] bytes = Encoding.UTF8.GetBytes(line);
        fixed (byte* start = bytes)
        {
            _ = StandardOutput.WriteDescriptor(2, start, bytes.Length);
        }
    }
}
