using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Locks;

namespace LockService.Cli.Commands;

/// <summary>Runs a command once per period, however many machines try. The period is measured by the service's clock.</summary>
/// <remarks>
/// <list type="number">
/// <item>The client that acquires the lock runs the command. After the release, the minimum hold (<see cref="LockOptions.MinHold"/>) keeps
/// the lock unavailable for the rest of the period.</item>
/// <item>The other clients alternate between waiting for the lock and reading its state. They exit when they see that the command has succeeded.</item>
/// <item>If the command fails, the lock is reopened, and the next waiter runs it. If the machine dies, its lease expires first.</item>
/// <item>If the command succeeds near or after the end of the minimum hold, a plain release would grant the lock to a waiter, which could
/// not distinguish this from step 3. So the runner first queues a request behind its own lease, under an owner name that the waiters
/// recognize as success. When they have left, it withdraws that request and releases.</item>
/// </list>
/// </remarks>
internal sealed class OncePerPeriod
{
    internal static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    internal static readonly TimeSpan Longest = TimeSpan.FromDays(31);

    /// <summary>
    /// The next run may start a tenth of the period early, but no more than this. Cron's start times vary, and one day a year has 23 hours.
    /// </summary>
    private static readonly TimeSpan s_maxEarly = TimeSpan.FromHours(2);

    /// <summary>
    /// Step 4 is skipped if the minimum hold lasts at least this many more poll intervals, because the waiters then see the minimum hold
    /// and exit.
    /// </summary>
    private const int PollsToNotice = 3;

    /// <summary>The longest time for which the runner waits for the waiters to leave.</summary>
    private static readonly TimeSpan s_maxDismissal = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_minPollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_maxPollInterval = TimeSpan.FromSeconds(2);

    private readonly string _name;
    private readonly LockOptions _options;
    private readonly TimeSpan _pollInterval;

    internal OncePerPeriod(string name, TimeSpan period, LockOptions options)
    {
        _name = name;
        _pollInterval = TimeSpan.FromTicks(Math.Clamp(period.Ticks / 40, s_minPollInterval.Ticks, s_maxPollInterval.Ticks));
        _options = options with { MinHold = period - Durations.Min(period / 10, s_maxEarly) };
    }

    /// <param name="context">The invocation.</param>
    /// <param name="countsFailures">Whether a failed command also uses up the period.</param>
    /// <returns>The command's exit code; 0 if another client has run it.</returns>
    internal async Task<int> RunAsync(CommandContext context, bool countsFailures)
    {
        using var signals = new Signals();
        try
        {
            await using LockHandle? held = await AcquireAsync(context.Client.Locks, signals.Stop);
            if (held is null)
            {
                return 0;
            }

            long acquiredAt = TimeProvider.System.GetTimestamp();
            bool isPeriodUsed = countsFailures;
            try
            {
                int exitCode = await LeasedJob.RunAsync(context, _name, held, signals);
                isPeriodUsed |= exitCode == 0;
                return exitCode;
            }
            finally
            {
                TimeSpan remainingHold = _options.MinHold - TimeProvider.System.GetElapsedTime(acquiredAt);
                if (!isPeriodUsed)
                {
                    held.Forget();
                    await context.Client.Leases.ReopenAsync(_name, held.Lease);
                }
                else if (remainingHold < PollsToNotice * _pollInterval)
                {
                    await DismissWaitersAsync(context.Client, held, remainingHold, signals.Stop);
                }
            }
        }
        catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
        {
            return signals.ExitCode;
        }
    }

    /// <returns>
    /// Null if another client has run the command, or is still running it when the wait ends. This has then been reported.
    /// </returns>
    private async Task<LockHandle?> AcquireAsync(Locks locks, CancellationToken cancellationToken)
    {
        long start = TimeProvider.System.GetTimestamp();
        bool isWaitingForRun = false;
        while (true)
        {
            TimeSpan wait = isWaitingForRun ? _pollInterval : TimeSpan.Zero;
            LockReply state;
            try
            {
                if (await locks.TryAcquireAsync(_name, _options with { Wait = wait }, cancellationToken) is { } held)
                {
                    return held;
                }

                state = await locks.GetAsync(_name, cancellationToken);
            }
            catch (LockServiceException e) when (e.IsTransient && !HasWaitEnded())
            {
                // Each poll has only the client's retry timeout, but the wait as a whole must outlast an outage.
                ErrorOutput.Write($"{e.Problem.Detail} Retrying until the wait ends.");
                await Task.Delay(
                    Durations.Max(_pollInterval, TimeSpan.FromMilliseconds(e.Problem.RetryAfterMs ?? 0)),
                    TimeProvider.System,
                    cancellationToken
                );
                continue;
            }

            string? finishedRunner = FinishedRunner(state);
            if (finishedRunner is not null && !isWaitingForRun)
            {
                // That run and its period ended before this client arrived. Poll without queuing, so that the runner can release.
                await Task.Delay(_pollInterval, TimeProvider.System, cancellationToken);
                continue;
            }

            if ((state.Held ? finishedRunner : state.LastOwner) is { } runner)
            {
                ErrorOutput.Write($"{_name} was run by {runner}.");
                return null;
            }

            if (state.Held && HasWaitEnded())
            {
                ErrorOutput.Write($"{_name} is being run by {Holders.Name(state.Holders.Select(holder => holder.Owner))}.");
                return null;
            }

            isWaitingForRun = true;
        }

        bool HasWaitEnded() => _options.Wait != Timeout.InfiniteTimeSpan && TimeProvider.System.GetElapsedTime(start) >= _options.Wait;
    }

    /// <summary>Tells the waiting clients that the command has succeeded, so that none of them runs it again after the release.</summary>
    private async Task DismissWaitersAsync(LockServiceClient client, LockHandle held, TimeSpan remainingHold, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(s_maxDismissal, TimeProvider.System);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop, held.Lost, timeout.Token);
        try
        {
            // Until the minimum hold ends, the run does not count as finished, so that clients that arrive within the period become waiters too.
            if (remainingHold > TimeSpan.Zero)
            {
                await Task.Delay(remainingHold, TimeProvider.System, limit.Token);
            }

            // The request is granted only if its withdrawal fails, so it asks for the shortest lease.
            var request = new AcquireRequest
            {
                Owner = NoticeOwner(held.FencingToken),
                TtlMs = LeaseLimits.MinTtlMs,
                WaitMs = (long)s_maxDismissal.TotalMilliseconds,
            };
            Call notice = Call.Post($"{ResourcePath.Of("locks", _name)}/acquire", request, s_maxDismissal);
            Task queued = client.Calls.SendAsync(notice, limit.Token);
            try
            {
                await WaitForWaitersToLeaveAsync(client.Locks, request.Owner, limit.Token);
            }
            finally
            {
                await limit.CancelAsync();
                await queued.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await client.Calls.TryWithdrawAsync(notice);
            }
        }
        catch (Exception e) when (e is LockServiceException or OperationCanceledException)
        {
            // The command's result stands. A waiter that is still queued may run it again, as after a crash.
        }
    }

    private async Task WaitForWaitersToLeaveAsync(Locks locks, string noticeOwner, CancellationToken cancellationToken)
    {
        // A waiter is out of the queue while it reads the state, so one empty queue does not prove that all waiters have left.
        int emptyReads = 0;
        while (true)
        {
            LockReply state = await locks.GetAsync(_name, cancellationToken);
            emptyReads = state.Waiters.All(waiter => waiter.Owner == noticeOwner) ? emptyReads + 1 : 0;
            if (emptyReads == 2)
            {
                return;
            }

            await Task.Delay(_pollInterval, TimeProvider.System, cancellationToken);
        }
    }

    /// <summary>The owner of the request in step 4. The fencing token ties it to one run.</summary>
    private static string NoticeOwner(long fencingToken) => FormattableString.Invariant($"finished-run-{fencingToken}");

    private static string? FinishedRunner(LockReply state) =>
        state.Holders is [var holder] && state.Waiters.Any(waiter => waiter.Owner == NoticeOwner(holder.FencingToken))
            ? holder.Owner
            : null;
}
