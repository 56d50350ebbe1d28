using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts.Counters;

namespace LockService.Cli.Commands;

/// <summary>
/// Runs a command once per period, however many machines try, by the recipe in docs/tutorials/cron-job.md. A lock keeps runs from
/// overlapping, and a counter that is named after the period records a success. Any other ending leaves the job to the next machine.
/// </summary>
/// <param name="context">The invocation.</param>
/// <param name="name">The lock's name.</param>
/// <param name="period">How often the command runs.</param>
/// <param name="countsFailures">Whether a command that fails without being interrupted also counts as done.</param>
internal sealed class OncePerPeriod(CommandContext context, string name, Period period, bool countsFailures)
{
    private const int HighestSignal = 64;

    private readonly string _current = period.NameAt(TimeProvider.System.GetUtcNow(), TimeZoneInfo.Local);

    private string Counter => $"{name}:{_current}";

    private TimeSpan CounterTtl => 2 * period.Length;

    /// <returns>The command's exit code, or one of <see cref="ExitCodes"/>. It is 0 only if the job is done for this period.</returns>
    internal async Task<int> RunAsync(LockOptions options, Func<CancellationToken, Task<IEnumerable<string>>> holders, Signals signals)
    {
        TimeSpan wait = options.Wait == Timeout.InfiniteTimeSpan ? period.Length : Durations.Min(options.Wait, period.Length);
        await using LockHandle? held = await context.Client.Locks.TryAcquireAsync(name, options with { Wait = wait }, signals.Stop);
        if (await context.Client.Counters.GetAsync(Counter, signals.Stop) is not null)
        {
            ErrorOutput.Write($"{name} is already done for {_current}.");
            return 0;
        }

        if (held is null || CounterMayHaveExpired())
        {
            string heldBy = held is null ? await Holders.DescribeAsync(holders, signals.Stop) : "";
            ErrorOutput.Write($"could not acquire {name} in time for {_current}{heldBy}.");
            return ExitCodes.TryAgain;
        }

        await CheckPermissionAsync(signals.Stop);
        int exitCode = await LeasedJob.RunAsync(context, name, held, signals, _current);
        bool wasInterrupted = exitCode is ExitCodes.Lost or (> ExitCodes.Signal and <= ExitCodes.Signal + HighestSignal);
        if (exitCode != 0 && (wasInterrupted || !countsFailures))
        {
            return exitCode;
        }

        try
        {
            held.ThrowIfLost();
            await context.Client.Counters.IncrementAsync(Counter, new IncrementRequest { TtlMs = (long)CounterTtl.TotalMilliseconds });
            return exitCode;
        }
        catch (Exception e) when (e is LockServiceException or LeaseLostException)
        {
            ErrorOutput.Write($"could not record that {name} is done for {_current}, so it may run again. {e.Message}");
            return e is LeaseLostException ? ExitCodes.Lost : ExitCodes.Failed;
        }
    }

    /// <summary>A standby that was frozen can outlast the counter, and would then repeat the job of a period long past.</summary>
    private bool CounterMayHaveExpired() =>
        string.CompareOrdinal(period.NameAt(TimeProvider.System.GetUtcNow() - CounterTtl, TimeZoneInfo.Local), _current) >= 0;

    /// <summary>With a key that may only read the counter, every machine would run the job and then fail to record it.</summary>
    private async Task CheckPermissionAsync(CancellationToken cancellationToken)
    {
        // The service checks the permission first. It then rejects the increment because of its bound, and creates no counter.
        Call increment = Call.Idempotent($"{ResourcePath.Of("counters", Counter)}/increment", new IncrementRequest { Max = 0 });
        _ = (await context.Client.Calls.SendAsync(increment, cancellationToken)).SucceededUnless(CounterErrorCodes.OutOfRange);
    }
}
