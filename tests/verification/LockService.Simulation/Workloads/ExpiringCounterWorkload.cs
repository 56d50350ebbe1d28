using LockService.Recipes.Counters;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Store.Requests;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The workload of a counter with a TTL. Clients increment, read and list one counter, which expires many times. Now and then an instance
/// deletes its znode if it has expired, as it does when names are short.
/// </summary>
internal sealed class ExpiringCounterWorkload(Cluster cluster) : IWorkload
{
    private const string Name = "expiring";

    /// <summary>The allowed error of a TTL without faults.</summary>
    private static readonly TimeSpan s_calm = TimeSpan.FromMilliseconds(50);

    /// <summary>The allowed error after faults. Each instance's estimate of the shared clock may be off by 100 ms without being corrected.</summary>
    private static readonly TimeSpan s_apart = TimeSpan.FromMilliseconds(300);

    private readonly Random _random = cluster.Random;
    private readonly CommandClient _client = new(cluster, Name);
    private readonly List<ExpiringCounterCall> _calls = [];
    private long _ids;

    public Task RunAsync() => Task.WhenAll(Enumerable.Range(0, _random.Next(2, 8)).Select(_ => WorkAsync(_random.Next(10, 50))));

    public Task ConcludeAsync() => CallAsync(ttl: null);

    public IEnumerable<CheckReport> Check(FaultTimes faults)
    {
        TimeSpan error = faults.Count == 0 && cluster.Drift == 0 ? s_calm : s_apart;
        return [ExpiringCounterChecker.Check(_calls, ttl => error + (2 * cluster.Drift * ttl), faults.Touch)];
    }

    private async Task WorkAsync(int turns)
    {
        for (int i = 0; i < turns; i++)
        {
            TimeSpan ttl = _random.Next(4) == 0 ? Timeout.InfiniteTimeSpan : _client.Between(1, 2_000);
            await CallAsync(_random.Next(2) == 0 ? null : ttl);
            await (_random.Next(10) == 0 ? ReclaimAsync() : _client.PauseAsync(0, 400));
        }
    }

    /// <summary>Increments the counter with the given TTL, or reads it if that is null.</summary>
    private async Task CallAsync(TimeSpan? ttl)
    {
        long id = ++_ids;
        bool lists = _random.Next(3) == 0;
        TimeSpan invoked = _client.Now;
        Response<long?> response = await _client.AskAsync(isKeyed: ttl is not null && _random.Next(2) == 0, async (service, key, aborted) =>
            new Response<long?>(Response<long?>.Ok, await SendAsync(service.Counters, key, aborted))
        );
        _calls.Add(new ExpiringCounterCall(id, ttl, invoked, _client.Now, response.Outcome, response.Value));
        cluster.Tell("client", _calls[^1].ToString());

        async Task<long?> SendAsync(CounterRecipe counters, KeyedRequest? key, CancellationToken aborted)
        {
            if (ttl is not null)
            {
                var options = new IncrementOptions
                {
                    Initial = id * ExpiringCounterChecker.Stride,
                    Ttl = ttl == Timeout.InfiniteTimeSpan ? null : ttl,
                    Key = key,
                };
                return (await counters.IncrementAsync(Name, options, aborted)).Value;
            }

            return lists
                ? (await counters.ListAsync(Name, "", 1, aborted)).Items.SingleOrDefault()?.Value
                : (await counters.GetAsync(Name, aborted))?.Value;
        }
    }

    private Task<Response<bool>> ReclaimAsync() => _client.AskAsync(isKeyed: false, async (service, _, aborted) =>
        {
            await service.Counters.ReclaimAsync(aborted);
            return new Response<bool>(Response<bool>.Ok);
        });
}
