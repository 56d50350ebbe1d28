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
/// <param name="period">How often the command runs.</param>
internal sealed class OncePerPeriod(CommandContext context, string name, Period period)
{
    private const int HighestSignal = 64;

    /// <summary>The counters are kept as the job's history: 1 is done, and 0 was started but has not succeeded.</summary>
    private const int KeptPeriods = 30;

    private readonly string _current = period.NameAt(TimeProvider.System.GetUtcNow());

    private string Counter => $"{name}:{_current}";

    private TimeSpan CounterTtl => Durations.Min(KeptPeriods * period.Length, TimeSpan.FromMilliseconds(IncrementRequest.MaxTtlMs));

    /// <returns>The command's exit code, or one of <see cref="ExitCodes"/>. It is 0 only if the job is done for this period.</returns>
    internal async Task<int> RunAsync(
        LockOptions options,
        Func<CancellationToken, Task<IEnumerable<string>>> holders,
        SignalDispatcher signals
    )
    {
        try
        {
            return await StandByAsync(options, holders, signals);
        }
        catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
        {
            ErrorOutput.Write(
                $"did not run {name} for {_current}: lockctl got signal {signals.ExitCode - ExitCodes.Signal} while it waited."
            );
            return signals.ExitCode;
        }
    }

    private static string DescribeEnd(int exitCode) =>
        (exitCode - ExitCodes.Signal) switch
        {
            Posix.Terminate => "was interrupted by SIGTERM, from outside or from its own 'kill 0'",
            > 0 and <= HighestSignal => $"was interrupted by signal {exitCode - ExitCodes.Signal}",
            _ => $"exited with code {exitCode}",
        };

    private async Task<int> StandByAsync(
        LockOptions options,
        Func<CancellationToken, Task<IEnumerable<string>>> holders,
        SignalDispatcher signals
    )
    {
        TimeSpan wait = Durations.Min(Durations.ToFinite(context.Get(CommonOptions.Wait).Time), period.Length);
        await using LockHandle? held = await context.Client.Locks.TryAcquireAsync(name, options with { Wait = wait }, signals.Stop);
        if (held is not null && !CounterMayHaveExpired())
        {
            // Adding 0 checks the permission and reserves the space. Otherwise every machine could run the job and fail to record it.
            long successes = await IncrementAsync(0, signals.Stop);
            if (successes > 0)
            {
                return ReportAlreadyDone();
            }

            return await RunAndRecordAsync(held, signals);
        }

        // The holder may be a machine that only checks the counter, or that runs the next period's job.
        if (await context.Client.Counters.GetAsync(Counter, signals.Stop) is { Value: > 0 })
        {
            return ReportAlreadyDone();
        }

        string heldBy = "";
        if (held is null)
        {
            heldBy = await HolderFormatter.DescribeAsync(holders, signals.Stop);
        }

        ErrorOutput.Write($"could not acquire {name} in time for {_current}{heldBy}.");
        return ExitCodes.TryAgain;
    }

    private async Task<int> RunAndRecordAsync(LockHandle held, SignalDispatcher signals)
    {
        int exitCode = await LeasedJob.RunAsync(context, name, held, signals, _current);
        if (exitCode != 0)
        {
            // LeasedJob has already reported a lost lease.
            if (exitCode != ExitCodes.Lost || held.IsHeld)
            {
                ErrorOutput.Write($"{name} is not done for {_current}: the command {DescribeEnd(exitCode)}.");
            }

            return exitCode;
        }

        try
        {
            held.ThrowIfLost();
            await IncrementAsync(1, CancellationToken.None);
            return 0;
        }
        catch (Exception e) when (e is LockServiceException or LeaseLostException)
        {
            ErrorOutput.Write($"could not record that {name} is done for {_current}, so it may run again. {e.Message}");
            return e is LeaseLostException ? ExitCodes.Lost : ExitCodes.Failed;
        }
    }

    /// <summary>A standby that was frozen can outlast the counter, and would then repeat the job of a period long past.</summary>
    private bool CounterMayHaveExpired() =>
        string.CompareOrdinal(period.NameAt(TimeProvider.System.GetUtcNow() - CounterTtl), _current) >= 0;

    /// <summary>Prints only at a terminal, because cron mails any output.</summary>
    private int ReportAlreadyDone()
    {
        if (!Console.IsErrorRedirected)
        {
            ErrorOutput.Write($"{name} is already done for {_current}.");
        }

        return 0;
    }

    private async Task<long> IncrementAsync(long by, CancellationToken cancellationToken)
    {
        var request = new IncrementRequest { By = by, TtlMs = (long)CounterTtl.TotalMilliseconds };
        return (await context.Client.Counters.IncrementAsync(Counter, request, cancellationToken)).Value;
    }
}
