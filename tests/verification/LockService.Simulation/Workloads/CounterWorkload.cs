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
        Response<CounterState?> read = await _cluster.Caller.AskAsync(_random.Next(_cluster.Instances.Length), async (service, aborted) =>
            new Response<CounterState?>(Response<CounterState?>.Ok, await service.Counters.GetAsync(name, aborted))
        );
        if (read.Value is not { } before)
        {
            return;
        }

        string? key = _random.Next(2) == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"set-{++_keys}");
        TimeSpan invoked = _history.Now;
        Response<IncrementResult> response = await SetAsync(repeats: false);
        Record(name, invoked, [response]);

        // The condition no longer holds for a duplicate, so only the idempotency record keeps it from being rejected.
        if (key is not null && response.Outcome == CallOutcome.Done)
        {
            Response<IncrementResult> duplicate = await SetAsync(repeats: true);
            if (duplicate.Status == Response<IncrementResult>.Held && _history.Now - invoked < _cluster.Retention / 2)
            {
                _cluster.Caller.Report($"The duplicate of {key} was rejected, although the request had been applied.");
            }
        }

        Task<Response<IncrementResult>> SetAsync(bool repeats) =>
            _cluster.Caller.AskAsync(
                _random.Next(_cluster.Instances.Length),
                async (service, aborted) =>
                {
                    var unchanged = new StateCondition(Versions: [before.Version]);
                    KeyedRequest? request = key is null ? null : Caller.Key("set", key);
                    return await service.Counters.SetAsync(name, before.Value + 1, unchanged, request, aborted) is { } after
                        ? new Response<IncrementResult>(
                            Response<IncrementResult>.Ok,
                            new IncrementResult(after.Value, before.Value, InRange: true)
                        )
                        : new Response<IncrementResult>(Response<IncrementResult>.Held);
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

        async Task<Response<IncrementResult>> SettleAsync(int place, int copy)
        {
            Response<IncrementResult> response = await AskAsync(place, name, key, repeats: copy > 0);
            bool wasOpen = response.IsOpen;
            while (response.NeedsRepetition)
            {
                if (_history.Now - invoked > _cluster.Retention / 2)
                {
                    // Stop retrying before the idempotency record can expire. If an attempt had an unknown outcome, it may have taken
                    // effect, so return "no response" (default) instead of the last rejection.
                    return wasOpen ? default : response;
                }

                await PauseAsync(10, 200);
                response = await AskAsync(++place, name, key, repeats: true);
                wasOpen |= response.IsOpen;
            }

            return response;
        }
    }

    private Task<Response<IncrementResult>> AskAsync(int instance, string name, string? key, bool repeats) =>
        _cluster.Caller.AskAsync(
            instance,
            async (service, aborted) =>
            {
                var options = new IncrementOptions { Key = key is null ? null : Caller.Key("increment", key) };
                return new Response<IncrementResult>(
                    Response<IncrementResult>.Ok,
                    await service.Counters.IncrementAsync(name, options, aborted)
                );
            },
            repeats: repeats
        );

    /// <returns>The value, or null if the read failed.</returns>
    private async Task<long?> ReadAsync(string name)
    {
        TimeSpan invoked = _history.Now;
        Response<long> response = await _cluster.Caller.AskAsync(_random.Next(_cluster.Instances.Length), async (service, aborted) =>
            new Response<long>(
                // A missing counter counts as 0.
                Response<long>.Ok,
                (await service.Counters.GetAsync(name, aborted))?.Value ?? 0
            )
        );
        if (response.Outcome != CallOutcome.Done)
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
                Values = [response.Value],
            }
        );
        return response.Value;
    }

    private void Record(string name, TimeSpan invoked, Response<IncrementResult>[] responses)
    {
        long[] values = [.. responses.Where(response => response.Outcome == CallOutcome.Done).Select(response => response.Value.Value)];
        Add(
            new CounterOperation
            {
                Counter = name,
                Invoked = invoked,
                Completed = _history.Now,
                Outcome =
                    values.Length > 0 ? CallOutcome.Done
                    : responses.All(response => response.Outcome == CallOutcome.Rejected) ? CallOutcome.Rejected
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
