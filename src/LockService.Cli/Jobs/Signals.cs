using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary>Handles termination signals: forwards them to the job while one is running, and otherwise cancels <see cref="Stop"/>.</summary>
internal sealed class Signals : IDisposable
{
    private static readonly Dictionary<PosixSignal, int> s_numbers = new()
    {
        [PosixSignal.SIGHUP] = Posix.Hangup,
        [PosixSignal.SIGINT] = Posix.Interrupt,
        [PosixSignal.SIGQUIT] = Posix.Quit,
        [PosixSignal.SIGTERM] = Posix.Terminate,
    };

    private readonly CancellationTokenSource _stop = new();
    private readonly PosixSignalRegistration[] _registrations;
    private volatile Action<int>? _forward;

    internal Signals()
    {
        if (!OperatingSystem.IsWindows())
        {
            Posix.ExpectChildren();
            // lockctl must be able to print while the job owns the terminal.
            Posix.Ignore(Posix.TerminalOutput);
        }

        _registrations = [.. s_numbers.Keys.Select(signal => PosixSignalRegistration.Create(signal, Take))];
    }

    /// <summary>The numbers of the termination signals.</summary>
    internal static IEnumerable<int> Numbers => s_numbers.Values;

    /// <summary>Cancelled by a signal that arrives while no job is running.</summary>
    internal CancellationToken Stop => _stop.Token;

    /// <summary>128 plus the number of the signal that cancelled <see cref="Stop"/>.</summary>
    internal int ExitCode { get; private set; }

    /// <summary>Handles signals during an action. Returns its exit code, or <see cref="ExitCode"/> if a signal has cancelled it.</summary>
    internal static async Task<int> HandleAsync(Func<Signals, Task<int>> action)
    {
        using var signals = new Signals();
        try
        {
            return await action(signals);
        }
        catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
        {
            return signals.ExitCode;
        }
    }

    /// <summary>Passes the numbers of signals to a callback, including one that arrived while the job was starting; null stops forwarding.</summary>
    internal void ForwardTo(Action<int>? forward)
    {
        _forward = forward;
        if (_stop.IsCancellationRequested)
        {
            forward?.Invoke(ExitCode - ExitCodes.Signal);
        }
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
        {
            registration.Dispose();
        }

        _stop.Dispose();
    }

    private void Take(PosixSignalContext context)
    {
        context.Cancel = true;
        int number = s_numbers[context.Signal];
        if (_forward is { } forward)
        {
            forward(number);
        }
        else
        {
            ExitCode = ExitCodes.Signal + number;
            _stop.Cancel();
        }
    }
}
