using LockService.Recipes;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Simulation.Clients;
using LockService.Store.Feeds;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>Watches configuration keys and records every state that it receives.</summary>
/// <param name="client">Sends the requests.</param>
/// <param name="keys">The keys to watch.</param>
/// <param name="name">The watcher's name in the sightings.</param>
/// <param name="sightings">Receives the states.</param>
internal sealed class ConfigWatcher(CommandClient client, string[] keys, string name, List<ConfigSighting> sightings)
{
    /// <summary>The maximum time before the watcher closes a stream and reconnects.</summary>
    private const int LongestStreamMs = 3_000;

    /// <summary>The shortest wait that timers support. The watcher stops reading a stream when less time than this remains.</summary>
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, long> _present = [];
    private string? _lastEventId;
    private bool _streams;

    /// <summary>Watches until the workload ends.</summary>
    internal async Task RunAsync(bool streams, Func<bool> isOver)
    {
        _streams = streams;
        while (!isOver())
        {
            await WatchAsync();
            await client.PauseAsync(0, 200);
        }
    }

    /// <summary>Watches until it has seen the final state of every key, or until a timeout.</summary>
    internal async Task CatchUpAsync(IReadOnlyDictionary<string, long> last)
    {
        TimeSpan limit = client.Now + s_timeout;
        while (client.Now < limit && last.Any(key => _present.GetValueOrDefault(key.Key, -1) != key.Value))
        {
            await WatchAsync();
        }
    }

    private Task WatchAsync() => _streams ? FollowAsync() : Task.WhenAll(keys.Select(PollAsync));

    private async Task PollAsync(string key)
    {
        long known = _present.GetValueOrDefault(key);
        TimeSpan wait = client.Between(1, 3_000);
        Response<long> response = await client.AskAsync(
            isKeyed: false,
            async (service, _, aborted) =>
                new Response<long>(
                    Response<bool>.Ok,
                    (await service.Configuration.GetAsync(key, null, known == 0 ? null : [known], wait, aborted))?.State.Tag ?? 0
                ),
            wait
        );
        if (response.Outcome == CallOutcome.Done)
        {
            See(key, response.Value);
        }
    }

    private async Task FollowAsync()
    {
        TimeSpan time = client.Between(1, LongestStreamMs);
        Response<IReadOnlyList<ConfigEvent>> response = await client.AskAsync(
            isKeyed: false,
            async (service, _, aborted) =>
                new Response<IReadOnlyList<ConfigEvent>>(Response<bool>.Ok, await ReadAsync(service, time, aborted)),
            time
        );
        foreach (ConfigEvent one in response.Value ?? [])
        {
            _lastEventId = one.Id;
            if (one.All is null)
            {
                See(one.Key, one.State?.Tag ?? 0);
                continue;
            }

            foreach (string key in keys)
            {
                See(key, one.All.FirstOrDefault(state => state.Key == key)?.Tag ?? 0);
            }
        }
    }

    private async Task<IReadOnlyList<ConfigEvent>> ReadAsync(CoordinationInstance service, TimeSpan time, CancellationToken aborted)
    {
        var events = new List<ConfigEvent>();
        TimeSpan end = client.Now + time;
        using Subscription<ConfigEvent> stream = await service.Configuration.ListenAsync("key-", _ => true, _lastEventId, aborted);
        while (end - client.Now >= s_shortest)
        {
            events.AddRange(await stream.ReadAsync(end - client.Now, aborted));
        }

        return events;
    }

    private void See(string key, long tag)
    {
        _present[key] = tag;
        sightings.Add(new ConfigSighting(name, key, tag));
    }
}
