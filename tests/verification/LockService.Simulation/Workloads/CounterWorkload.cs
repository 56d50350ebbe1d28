using System.Globalization;
using LockService.Recipes.Counters;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The counter workload. Clients read, compare-and-set, and increment a few counters. Some increments have an idempotency key and are
/// retried, occasionally at two instances at once; others are sent once without a key.
/// </summary>
internal sealed class CounterWorkload : IWorkload
{
    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly CounterHistory _history;
    private readonly string[] _names;
    private readonly Dictionary<string, long> _last = [];
    private int _keys;

    internal CounterWorkload(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _history = new CounterHistory(clock: cluster.Outside.Clock);
        _names =
        [
            .. Enumerable.Range(0, _random.Next(1, 4)).Select(number => string.Create(CultureInfo.InvariantCulture, $"counter-{number}")),
        ];
    }

    public Task RunAsync() => Task.WhenAll(Enumerable.Range(0, _random.Next(2, 12)).Select(_ => WorkAsync(_random.Next(5, 40))));

    public async Task ConcludeAsync()
    {
        foreach (string name in _names)
        {
            _last[name] = await ReadAsync(name) ?? -1;
        }
    }

    public IEnumerable<CheckReport> Check(FaultTimes faults) => [CounterChecker.Check(_history, _last)];

    private async Task WorkAsync(int turns)
    {
        for (int i = 0; i < turns; i++)
        {
            string name = _names[_random.Next(_names.Length)];
            switch (_random.Next(10))
            {
                case 0 or 1:
                    await ReadAsync(name);
                    break;
                case 2:
                    await CompareAndSetAsync(name);
                    break;
                case < 7:
                    await IncrementUnderKeyAsync(name, copies: _random.Next(10) == 0 ? 2 : 1);
                    break;
                default:
                    TimeSpan invoked = _history.Now;
                    Record(name, invoked, [await AskAsync(_random.Next(_cluster.Instances.Length), name, null, repeats: false)]);
                    break;
            }

            await PauseAsync(0, 80);
        }
    }

    /// <summary>Increments the counter with a read followed by a conditional set. A set with a key is sent again after its success.</summary>
    private async Task CompareAndSetAsync(string name)
    {
        Answer<CounterState?> read = await _cluster.Caller.AskAsync(_random.Next(_cluster.Instances.Length), async (service, aborted) =>
            new Answer<CounterState?>(Answer<CounterState?>.Ok, await service.Counters.GetAsync(name, aborted))
        );
        if (read.Value is not { } before)
        {
            return;
        }

        string? key = _random.Next(2) == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"set-{++_keys}");
        TimeSpan invoked = _history.Now;
        Answer<IncrementResult> answer = await SetAsync(repeats: false);
        Record(name, invoked, [answer]);

        // The condition no longer holds for a duplicate, so only the idempotency record keeps it from being rejected.
        if (key is not null && answer.Outcome == CallOutcome.Done)
        {
            Answer<IncrementResult> duplicate = await SetAsync(repeats: true);
            if (duplicate.Status == Answer<IncrementResult>.Held && _history.Now - invoked < _cluster.Retention / 2)
            {
                _cluster.Caller.Report($"The duplicate of {key} was rejected, although the request had been applied.");
            }
        }

        Task<Answer<IncrementResult>> SetAsync(bool repeats) =>
            _cluster.Caller.AskAsync(
                _random.Next(_cluster.Instances.Length),
                async (service, aborted) =>
                {
                    var unchanged = new StateCondition(Versions: [before.Version]);
                    KeyedRequest? request = key is null ? null : Caller.Key("set", key);
                    return await service.Counters.SetAsync(name, before.Value + 1, unchanged, request, aborted) is { } after
                        ? new Answer<IncrementResult>(
                            Answer<IncrementResult>.Ok,
                            new IncrementResult(after.Value, before.Value, InRange: true)
                        )
                        : new Answer<IncrementResult>(Answer<IncrementResult>.Held);
                },
                repeats: repeats
            );
    }

    private async Task IncrementUnderKeyAsync(string name, int copies)
    {
        string key = string.Create(CultureInfo.InvariantCulture, $"increment-{++_keys}");
        int instance = _random.Next(_cluster.Instances.Length);
        TimeSpan invoked = _history.Now;
        Record(name, invoked, await Task.WhenAll(Enumerable.Range(0, copies).Select(copy => SettleAsync(instance + copy, copy))));

        async Task<Answer<IncrementResult>> SettleAsync(int place, int copy)
        {
            Answer<IncrementResult> answer = await AskAsync(place, name, key, repeats: copy > 0);
            bool wasOpen = answer.IsOpen;
            while (answer.NeedsRepetition)
            {
                if (_history.Now - invoked > _cluster.Retention / 2)
                {
                    // Stop retrying before the idempotency record can expire. If an attempt had an unknown outcome, it may have taken
                    // effect, so return "no response" (default) instead of the last rejection.
                    return wasOpen ? default : answer;
                }

                await PauseAsync(10, 200);
                answer = await AskAsync(++place, name, key, repeats: true);
                wasOpen |= answer.IsOpen;
            }

            return answer;
        }
    }

    private Task<Answer<IncrementResult>> AskAsync(int instance, string name, string? key, bool repeats) =>
        _cluster.Caller.AskAsync(
            instance,
            async (service, aborted) =>
            {
                var options = new IncrementOptions { Key = key is null ? null : Caller.Key("increment", key) };
                return new Answer<IncrementResult>(
                    Answer<IncrementResult>.Ok,
                    await service.Counters.IncrementAsync(name, options, aborted)
                );
            },
            repeats: repeats
        );

    /// <returns>The value, or null if the read failed.</returns>
    private async Task<long?> ReadAsync(string name)
    {
        TimeSpan invoked = _history.Now;
        Answer<long> answer = await _cluster.Caller.AskAsync(_random.Next(_cluster.Instances.Length), async (service, aborted) =>
            new Answer<long>(
                // A missing counter counts as 0.
                Answer<long>.Ok,
                (await service.Counters.GetAsync(name, aborted))?.Value ?? 0
            )
        );
        if (answer.Outcome != CallOutcome.Done)
        {
            return null;
        }

        Add(
            new CounterOperation
            {
                Counter = name,
                IsRead = true,
                Invoked = invoked,
                Completed = _history.Now,
                Outcome = CallOutcome.Done,
                Values = [answer.Value],
            }
        );
        return answer.Value;
    }

    private void Record(string name, TimeSpan invoked, Answer<IncrementResult>[] answers)
    {
        long[] values = [.. answers.Where(answer => answer.Outcome == CallOutcome.Done).Select(answer => answer.Value.Value)];
        Add(
            new CounterOperation
            {
                Counter = name,
                Invoked = invoked,
                Completed = _history.Now,
                Outcome =
                    values.Length > 0 ? CallOutcome.Done
                    : answers.All(answer => answer.Outcome == CallOutcome.Rejected) ? CallOutcome.Rejected
                    : CallOutcome.Unknown,
                Values = values,
            }
        );
    }

    private void Add(CounterOperation operation)
    {
        _history.Add(operation);
        _cluster.Tell("client", operation.ToString());
    }

    private Task PauseAsync(int leastMs, int mostMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs)), _cluster.Outside.Clock);
}
