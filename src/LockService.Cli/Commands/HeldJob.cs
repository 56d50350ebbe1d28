using System.CommandLine;
using System.Globalization;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary>Gets something, runs the command while it is held, and gives it back.</summary>
internal static class HeldJob
{
    /// <summary>Whoever waits longer wants to know for whom.</summary>
    private static readonly TimeSpan s_shortWait = TimeSpan.FromSeconds(1);

    /// <summary>Whoever was found may be this process itself, whose answer is on its way.</summary>
    private static readonly TimeSpan s_answerTime = TimeSpan.FromMilliseconds(300);

    /// <param name="parsed">The command line.</param>
    /// <param name="name">What is to be held.</param>
    /// <param name="acquire">Gets it; null if it was not free in time.</param>
    /// <param name="holders">Who has it.</param>
    /// <param name="describe">More variables for the job; null for none.</param>
    internal static async Task<int> RunAsync<THandle>(
        ParseResult parsed,
        string name,
        Func<LockServiceClient, CancellationToken, Task<THandle?>> acquire,
        Func<LockServiceClient, CancellationToken, Task<IEnumerable<string>>> holders,
        Func<THandle, (string, string)>? describe = null
    )
        where THandle : LeaseHandle
    {
        using var signals = new Signals();
        await using LockServiceClient client = Shared.NewClient(parsed);
        try
        {
            Task<THandle?> acquiring = acquire(client, signals.Stop);
            if (
                !await EndsWithinAsync(acquiring, s_shortWait)
                && await Holders.FindAsync(token => holders(client, token)) is { Length: > 0 } whose
                && !await EndsWithinAsync(acquiring, s_answerTime)
            )
            {
                ErrorOutput.Write($"waiting for {name}{whose}.");
            }

            await using THandle? held = await acquiring;
            if (held is null)
            {
                ErrorOutput.Write($"{name} was not free in time{await Holders.FindAsync(token => holders(client, token))}.");
                return ExitCodes.NotFree;
            }

            return await RunAsync(parsed, name, held, signals, describe?.Invoke(held));
        }
        catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
        {
            return signals.ExitCode;
        }
    }

    /// <summary>Runs the command under what is held.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="name">What is held.</param>
    /// <param name="held">The lease on it.</param>
    /// <param name="signals">Go on to the command.</param>
    /// <param name="variable">One more variable for it; null for none.</param>
    internal static async Task<int> RunAsync(
        ParseResult parsed,
        string name,
        LeaseHandle held,
        Signals signals,
        (string Name, string Value)? variable = null
    )
    {
        var environment = new Dictionary<string, string>
        {
            ["LOCKSERVICE_NAME"] = name,
            ["LOCKSERVICE_FENCING_TOKEN"] = held.FencingToken.ToString(CultureInfo.InvariantCulture),
        };
        if (variable is var (more, value))
        {
            environment[more] = value;
        }

        var job = new Job(parsed.GetValue(Shared.Job)!, held.Lease, parsed.GetValue(Shared.Ttl).Time) { Environment = environment };
        int exitCode = await job.RunAsync(signals);
        if (exitCode == ExitCodes.Lost && !held.IsHeld)
        {
            ErrorOutput.Write($"{name} was lost, and the command was ended.");
        }

        return exitCode;
    }

    private static async Task<bool> EndsWithinAsync(Task task, TimeSpan time) =>
        await Task.WhenAny(task, Task.Delay(time, TimeProvider.System)) == task;
}
