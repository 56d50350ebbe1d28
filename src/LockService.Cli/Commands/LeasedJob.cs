using System.Globalization;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;

namespace LockService.Cli.Commands;

/// <summary>Acquires a lock, permits or leadership, runs the user's command while it is held, and releases it.</summary>
internal static class LeasedJob
{
    private const string TokenVariable = "LOCKSERVICE_FENCING_TOKEN";

    /// <summary>After waiting this long, lockctl reports who holds the resource.</summary>
    private static readonly TimeSpan s_reportAfter = TimeSpan.FromSeconds(1);

    /// <summary>The holder that was found may be this process, with its grant still in flight. This is how long the grant gets to arrive.</summary>
    private static readonly TimeSpan s_grantLatency = TimeSpan.FromMilliseconds(300);

    /// <param name="acquire">Acquires the resource, or returns null if the wait ends first.</param>
    /// <param name="holders">Reads the names of the current holders.</param>
    internal static Task<int> RunAsync<THandle>(
        CommandContext context,
        string name,
        Func<CancellationToken, Task<THandle?>> acquire,
        Func<CancellationToken, Task<IEnumerable<string>>> holders
    )
        where THandle : LeaseHandle =>
        SignalDispatcher.HandleAsync(async signals =>
        {
            Task<THandle?> acquiring = acquire(signals.Stop);
            if (context.Get(CommonOptions.Wait).Time != TimeSpan.Zero)
            {
                await ReportWaitAsync(name, acquiring, () => HolderFormatter.DescribeAsync(holders, signals.Stop));
            }

            await using THandle? held = await acquiring;
            if (held is null)
            {
                string heldBy = await HolderFormatter.DescribeAsync(holders, signals.Stop);
                ErrorOutput.Write($"could not acquire {name}{heldBy}.");
                return ExitCodes.TryAgain;
            }

            return await RunAsync(context, name, held, signals);
        });

    /// <summary>
    /// Runs the command under a lease that is already held, and forwards signals to it. A period is for <c>--once-per</c>.
    /// </summary>
    internal static async Task<int> RunAsync(
        CommandContext context,
        string name,
        LeaseHandle held,
        SignalDispatcher signals,
        string? period = null
    )
    {
        // A permit's token cannot fence, because other holders work at the same time. So it must not replace an outer lock's token.
        bool keepsOuterToken = held is PermitHandle && !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(TokenVariable));
        Dictionary<string, string> environment = [];
        if (!keepsOuterToken)
        {
            environment["LOCKSERVICE_NAME"] = name;
            environment[TokenVariable] = held.FencingToken.ToString(CultureInfo.InvariantCulture);
        }

        if (period is not null)
        {
            environment["LOCKSERVICE_PERIOD"] = period;
        }

        Duration maxHold = context.Get(CommonOptions.MaxHold);
        TimeSpan ttl = Durations.Min(context.Get(CommonOptions.Ttl).Time, maxHold.IfGiven ?? TimeSpan.MaxValue);
        long start = TimeProvider.System.GetTimestamp();
        var job = new Job(context.Get(CommonOptions.Job), held.Lease, ttl)
        {
            Environment = environment,
            FailsIfSignalled = period is not null,
        };
        (JobState state, int exitCode) = await job.RunAsync(signals);
        if (exitCode == ExitCodes.Lost && !held.IsHeld)
        {
            bool isAtMaxHold = TimeProvider.System.GetElapsedTime(start) + (ttl / 2) >= maxHold.IfGiven;
            string cause = isAtMaxHold ? $" at the end of --max-hold {maxHold}" : "";
            ErrorOutput.Write($"lost the lease on {name}{cause}, {Job.DescribeStop(state)}");
        }

        return exitCode;
    }

    /// <summary>Names the holders if the wait takes long. Returns at once when the wait ends, so that it never delays the command.</summary>
    private static async Task ReportWaitAsync(string name, Task acquiring, Func<Task<string>> describeHolders)
    {
        if (await CompletesWithinAsync(acquiring, s_reportAfter))
        {
            return;
        }

        Task<string> describing = describeHolders();
        await Task.WhenAny(acquiring, describing);
        if (await CompletesWithinAsync(acquiring, s_grantLatency))
        {
            return;
        }

        string heldBy = await describing;
        if (heldBy.Length > 0)
        {
            ErrorOutput.Write($"waiting for {name}{heldBy}.");
        }
    }

    private static async Task<bool> CompletesWithinAsync(Task task, TimeSpan time)
    {
        await task.WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
