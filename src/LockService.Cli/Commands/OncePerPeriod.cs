using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts.Locks;

namespace LockService.Cli.Commands;

/// <summary>
/// Runs a command once per period, however many machines try. The period is the lock's <see cref="LockOptions.MinHold"/>, so the service
/// decides who runs the command, who waits to take over, and who is too late.
/// </summary>
internal static class OncePerPeriod
{
    internal static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    internal static readonly TimeSpan Longest = TimeSpan.FromDays(31);

    /// <summary>
    /// The next run may start a tenth of the period early, but no more than this. Cron's start times vary, and one day a year has 23 hours.
    /// </summary>
    private static readonly TimeSpan s_maxEarly = TimeSpan.FromHours(2);

    /// <param name="context">The invocation.</param>
    /// <param name="name">The lock's name.</param>
    /// <param name="period">The time from the start of one run to the start of the next.</param>
    /// <param name="options">The TTL and the wait.</param>
    /// <param name="countsFailures">Whether a failed command also uses up the period.</param>
    /// <returns>The command's exit code; 0 if another client has run it, or is still running it when the wait ends.</returns>
    internal static async Task<int> RunAsync(CommandContext context, string name, TimeSpan period, LockOptions options, bool countsFailures)
    {
        using var signals = new Signals();
        LockHandle held;
        try
        {
            TimeSpan minHold = period - Durations.Min(period / 10, s_maxEarly);
            held = await context.Client.Locks.AcquireAsync(name, options with { MinHold = minHold }, signals.Stop);
        }
        catch (LockServiceException e) when (e.Problem is AlreadyRanProblem ran)
        {
            ErrorOutput.Write($"{name} was run by {ran.Owner}.");
            return 0;
        }
        catch (LockServiceException e) when (e.Problem is LockHeldProblem { Holders: [_, ..] holders })
        {
            ErrorOutput.Write($"{name} is being run by {Holders.Name(holders.Select(holder => holder.Owner))}.");
            return 0;
        }
        catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
        {
            return signals.ExitCode;
        }

        bool isPeriodUsed = countsFailures;
        try
        {
            int exitCode = await LeasedJob.RunAsync(context, name, held, signals);
            isPeriodUsed |= exitCode == 0;
            return exitCode;
        }
        finally
        {
            if (isPeriodUsed)
            {
                await held.DisposeAsync();
            }
            else
            {
                // Unlike the handle's ReopenAsync, this only logs a failure, so that the command's exit code stands.
                await context.Client.Leases.ReopenAsync(name, held.Lease);
            }
        }
    }
}
