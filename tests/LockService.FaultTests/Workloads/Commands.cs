using System.Collections.Concurrent;
using System.Globalization;
using LockService.Testing.Histories;

namespace LockService.FaultTests.Workloads;

/// <summary>Sends commands: some once and without a key, others under keys until it is known what became of them. Counts those that were open meanwhile.</summary>
/// <param name="caller">The way to the instances.</param>
/// <param name="scope">Begins the keys, which no other client of this run may have.</param>
/// <param name="start">When the run's history begins, as a timestamp.</param>
internal sealed class Commands(ServiceCaller caller, string scope, long start)
{
    private readonly ConcurrentDictionary<string, int> _unknown = new();
    private int _keys;

    /// <summary>The time since the history began.</summary>
    internal TimeSpan Now => TimeProvider.System.GetElapsedTime(start);

    /// <inheritdoc cref="IWorkload.Unknown"/>
    internal IReadOnlyDictionary<string, int> Unknown => _unknown;

    /// <summary>Sends a command.</summary>
    /// <param name="random">Chooses the instance, and in one of four cases that there is no key.</param>
    /// <param name="command">What to send.</param>
    /// <param name="giveUp">When to leave it open.</param>
    /// <param name="wait">How long the service is to wait before it answers.</param>
    /// <param name="refusals">The statuses, beside 503, which say that it was not done.</param>
    /// <returns>
    /// The outcome with the answer. It is unknown if the command was refused only after an attempt without an answer: a copy may still be on its way. There is no
    /// answer if it told nothing.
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
        outcome = settled.WasOpen && outcome == CallOutcome.Refused ? CallOutcome.Unknown : outcome;
        if (settled.WasOpen || outcome == CallOutcome.Unknown)
        {
            _unknown.AddOrUpdate(outcome == CallOutcome.Done ? "repeated, done" : "left open", 1, (_, count) => count + 1);
        }

        bool tells = outcome == CallOutcome.Done || (outcome == CallOutcome.Refused && refusals.Contains((int)settled.Reply!.Status));
        return (outcome, tells ? settled.Reply : null);
    }
}
