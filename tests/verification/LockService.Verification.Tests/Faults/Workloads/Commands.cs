using System.Collections.Concurrent;
using System.Globalization;
using LockService.Testing.Histories;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// Sends a workload's commands, either once without an idempotency key or with a key and retries. It counts the commands that had an
/// unknown outcome.
/// </summary>
/// <param name="caller">Sends the requests to the instances.</param>
/// <param name="scope">The prefix of the idempotency keys. It must be unique within the run.</param>
/// <param name="start">The run's start timestamp, which is time zero of its histories.</param>
internal sealed class Commands(ServiceCaller caller, string scope, long start)
{
    private readonly ConcurrentDictionary<string, int> _unknown = new();
    private int _keys;

    /// <summary>The time since the start of the run.</summary>
    internal TimeSpan Now => TimeProvider.System.GetElapsedTime(start);

    /// <inheritdoc cref="IWorkload.Unknown"/>
    internal IReadOnlyDictionary<string, int> Unknown => _unknown;

    /// <summary>Sends a command.</summary>
    /// <param name="random">Chooses the instance, and omits the idempotency key in a quarter of the commands.</param>
    /// <param name="command">The command.</param>
    /// <param name="giveUp">Stops the retries, which may leave the outcome unknown.</param>
    /// <param name="wait">How long the request asks the service to wait. It extends the timeout.</param>
    /// <param name="refusals">The status codes that may reject this command, besides 408, 503 and <c>429 overloaded</c>.</param>
    /// <returns>
    /// The outcome and the response. The response is null unless it is a success or has one of the <paramref name="refusals"/> statuses. If
    /// an earlier attempt had an unknown outcome, a rejection is reported as unknown, because the earlier attempt may still be applied.
    /// </returns>
    internal async Task<(CallOutcome Outcome, Reply? Reply)> AskAsync(
        Random random,
        ServiceCommand command,
        CancellationToken giveUp,
        TimeSpan wait = default,
        params int[] refusals
    )
    {
        int instance = random.Next(caller.Count);
        SettledReply settled;
        if (random.Next(4) == 0)
        {
            Reply? reply = await caller.SendOnceAsync(instance, command, wait: wait);
            settled = new SettledReply(reply, WasOpen: false);
        }
        else
        {
            string key = string.Create(CultureInfo.InvariantCulture, $"{scope}-{Interlocked.Increment(ref _keys)}");
            settled = await caller.SettleAsync(instance, command, key, giveUp, wait);
        }

        CallOutcome outcome = caller.Judge(settled.Reply, command, refusals);
        outcome = settled.WasOpen && outcome == CallOutcome.Rejected ? CallOutcome.Unknown : outcome;
        if (settled.WasOpen || outcome == CallOutcome.Unknown)
        {
            _unknown.AddOrUpdate(outcome == CallOutcome.Done ? "retried, applied" : "unresolved", 1, (_, count) => count + 1);
        }

        bool tells = outcome == CallOutcome.Done || (outcome == CallOutcome.Rejected && refusals.Contains((int)settled.Reply!.Status));
        return (outcome, tells ? settled.Reply : null);
    }
}
