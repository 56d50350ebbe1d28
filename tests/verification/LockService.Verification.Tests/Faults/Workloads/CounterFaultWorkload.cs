using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The counter workload. Some counters are incremented with idempotency keys and retries, occasionally at two instances at once. Others are
/// incremented once without a key. All clients also read, and one client only reads, at the idle instance.
/// </summary>
internal sealed class CounterFaultWorkload(ServiceCaller caller, ServiceCaller idle, long start, int seed) : IWorkload
{
    private const int Counters = 4;
    private const int KeyedWorkers = 20;
    private const int PlainWorkers = 14;

    private readonly CounterHistory _history = new(start);
    private readonly ConcurrentDictionary<string, int> _unknown = new();
    private readonly ConcurrentDictionary<string, long> _last = new();
    private int _keys;

    public string Name => "counters";

    public long Operations => caller.Operations + idle.Operations;

    public IReadOnlyDictionary<string, int> Unknown => _unknown;

    private static IEnumerable<string> Names => Enumerable.Range(0, Counters).SelectMany(number => new[] { Keyed(number), Plain(number) });

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await Task.WhenAll(
            Enumerable
                .Range(0, KeyedWorkers + PlainWorkers)
                .Select(worker => WorkAsync(worker, new Random(seed + worker), stop, grace.Over))
                .Append(ReadAtIdleInstanceAsync(new Random(seed - 1), stop))
        );
    }

    public async Task<bool> HasSettledAsync()
    {
        foreach (string name in Names)
        {
            if (await ReadAsync(caller, 0, name) is not { } value)
            {
                return false;
            }

            _last[name] = value;
        }

        return true;
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [CounterChecker.Check(_history, _last), LockFaultWorkload.Responses(caller, idle)];

    private static string Keyed(int number) => $"keyed-{number}";

    private static string Plain(int number) => $"plain-{number}";

    private async Task WorkAsync(int worker, Random random, CancellationToken stop, CancellationToken giveUp)
    {
        while (!stop.IsCancellationRequested)
        {
            int number = random.Next(Counters);
            int instance = random.Next(caller.Count);
            if (random.Next(10) == 0)
            {
                await ReadAsync(caller, instance, random.Next(2) == 0 ? Keyed(number) : Plain(number));
            }
            else if (worker < KeyedWorkers)
            {
                await IncrementUnderKeyAsync(instance, Keyed(number), copies: random.Next(30) == 0 ? 2 : 1, giveUp);
            }
            else
            {
                await IncrementAsync(instance, Plain(number));
            }

            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(20, 80)), TimeProvider.System, CancellationToken.None);
        }
    }

    private async Task ReadAtIdleInstanceAsync(Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await ReadAsync(idle, 0, Nemesis.OneOf(random, [.. Names]));
            await ServiceCaller.PauseAsync(50, 150);
        }
    }

    private async Task IncrementUnderKeyAsync(int instance, string name, int copies, CancellationToken giveUp)
    {
        string key = string.Create(CultureInfo.InvariantCulture, $"increment-{Interlocked.Increment(ref _keys)}");
        TimeSpan invoked = _history.Now;
        SettledReply[] settled = await Task.WhenAll(
            Enumerable.Range(0, copies).Select(copy => caller.SettleAsync(instance + copy, Path(name), new { }, key, giveUp))
        );
        CounterOperation operation = Operation(name, invoked);
        CallOutcome[] outcomes = [.. settled.Select(attempt => caller.Judge(attempt.Reply, operation))];
        Reply[] done = [.. settled.Zip(outcomes).Where(pair => pair.Second == CallOutcome.Done).Select(pair => pair.First.Reply!)];
        bool isDone = done.Length > 0;
        bool isRefused = outcomes.All(outcome => outcome == CallOutcome.Rejected);
        _history.Add(
            operation with
            {
                Outcome =
                    isDone ? CallOutcome.Done
                    : isRefused ? CallOutcome.Rejected
                    : CallOutcome.Unknown,
                Values = [.. done.Select(reply => reply.Number("value"))],
            }
        );
        if (settled.Any(attempt => attempt.WasOpen))
        {
            Count(
                isDone ? "retried, applied"
                : isRefused ? "retried, rejected"
                : "unresolved"
            );
        }
    }

    private async Task IncrementAsync(int instance, string name)
    {
        TimeSpan invoked = _history.Now;
        Reply? reply = await caller.PostAsync(instance, Path(name), new { });
        CounterOperation operation = Operation(name, invoked);
        CallOutcome outcome = caller.Judge(reply, operation);
        _history.Add(operation with { Outcome = outcome, Values = outcome == CallOutcome.Done ? [reply!.Number("value")] : [] });
        if (outcome == CallOutcome.Unknown)
        {
            Count("unresolved");
        }
    }

    /// <returns>The value, or null if the read failed.</returns>
    private async Task<long?> ReadAsync(ServiceCaller reader, int instance, string name)
    {
        TimeSpan invoked = _history.Now;
        Reply? reply = await reader.GetAsync(instance, $"/v1/counters/{name}");
        CounterOperation operation = Operation(name, invoked) with { IsRead = true };
        // A missing counter counts as 0.
        long? value =
            reply?.Status == HttpStatusCode.NotFound ? 0
            : reader.Judge(reply, operation) == CallOutcome.Done ? reply!.Number("value")
            : null;
        if (value is { } told)
        {
            _history.Add(operation with { Outcome = CallOutcome.Done, Values = [told] });
        }

        return value;
    }

    private static string Path(string name) => $"/v1/counters/{name}/increment";

    private CounterOperation Operation(string name, TimeSpan invoked) =>
        new()
        {
            Counter = name,
            Invoked = invoked,
            Completed = _history.Now,
            Outcome = CallOutcome.Unknown,
        };

    private void Count(string how) => _unknown.AddOrUpdate(how, 1, (_, count) => count + 1);
}
