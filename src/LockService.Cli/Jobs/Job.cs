using System.Collections;
using LockService.Client.Leasing;
using Microsoft.Win32.SafeHandles;

namespace LockService.Cli.Jobs;

/// <summary>A command that works only while a lease lasts.</summary>
/// <param name="command">The program and its arguments.</param>
/// <param name="lease">The lease on what it needs.</param>
/// <param name="ttl">How long that lasts from a renewal on.</param>
internal sealed class Job(IReadOnlyList<string> command, Lease lease, TimeSpan ttl)
{
    private const int StandardInput = 0;

    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Variables that it gets beside those of this process.</summary>
    internal IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>What it reads as its input; null for the input of this process.</summary>
    internal ReadOnlyMemory<byte>? Input { get; init; }

    /// <summary>The environment of this process, as programs get it.</summary>
    internal static IEnumerable<string> OwnEnvironment =>
        System.Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(one => $"{one.Key}={one.Value}");

    /// <summary>Runs it to its end, or until the lease is in danger. Then nothing of it is left.</summary>
    /// <param name="signals">Hands it the signals that this process gets; null if it is not to have them.</param>
    /// <returns>Its exit code, or one of <see cref="ExitCodes"/>.</returns>
    internal async Task<int> RunAsync(Signals? signals)
    {
        (int termRead, int termWrite) = Posix.NewPipe(blocks: false);
        (int inputRead, int inputWrite) = Input is null ? (StandardInput, -1) : Posix.NewPipe();
        int guardian = Posix.Spawn(
            System.Environment.ProcessPath!,
            [Guardian.Name, Guardian.Command, .. command],
            OwnEnvironment.Concat(Environment.Select(one => $"{one.Key}={one.Value}")),
            ownGroup: true,
            Input is null ? [(termRead, Guardian.TermDescriptor)] : [(termRead, Guardian.TermDescriptor), (inputRead, StandardInput)]
        );
        Posix.Close(termRead);
        if (inputWrite >= 0)
        {
            Posix.Close(inputRead);
            _ = WriteInputAsync(inputWrite);
        }

        if (guardian < 0)
        {
            throw new InvalidOperationException($"The job's guardian could not be started: error {-guardian}.");
        }

        bool hasTerminal = signals is not null && Posix.ForegroundGroup(StandardInput) == Posix.OwnGroup();
        if (hasTerminal)
        {
            Posix.SetForegroundGroup(StandardInput, guardian);
        }

        signals?.ForwardTo(guardian);
        Task<int> ended = Task.Factory.StartNew(
            () => WaitFor(guardian),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        TimeSpan pause = ttl / 12 < s_longestPause ? ttl / 12 : s_longestPause;
        do
        {
            Tell(termWrite, JobTerm.Of(lease, ttl));
            if (lease.Remaining <= ttl / 20)
            {
                // The guardian has done it, unless it is frozen.
                Posix.Signal(-guardian, Posix.Kill);
            }
        } while (
            await Task.WhenAny(ended, Task.Delay(pause, TimeProvider.System, lease.IsHeld ? lease.Lost : CancellationToken.None)) != ended
        );

        signals?.ForwardTo(0);
        Posix.Close(termWrite);
        if (hasTerminal)
        {
            Posix.SetForegroundGroup(StandardInput, Posix.OwnGroup());
        }

        return await ended;
    }

    private static unsafe void Tell(int descriptor, JobTerm term) => Posix.Write(descriptor, &term, sizeof(JobTerm));

    /// <summary>A guardian ends after everything that the job has started. If it was killed itself, that is still to be done.</summary>
    private int WaitFor(int guardian)
    {
        ProcessEnd end;
        do
        {
            Posix.Wait(guardian, out end);
        } while (end.IsStopped);

        Posix.Signal(-guardian, Posix.Kill);
        return end.ExitCode == ExitCodes.Signal + Posix.Kill && lease.Remaining <= ttl / 10 ? ExitCodes.Lost : end.ExitCode;
    }

    private async Task WriteInputAsync(int descriptor)
    {
        try
        {
            await using var stream = new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Write, bufferSize: 0);
            await stream.WriteAsync(Input!.Value);
        }
        catch (IOException)
        {
            // The job need not read it.
        }
    }
}
