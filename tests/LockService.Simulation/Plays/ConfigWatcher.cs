using LockService.Recipes;
using LockService.Simulation.Clients;
using LockService.Testing.Histories;

namespace LockService.Simulation.Plays;

/// <summary>Follows configuration keys, and records what it is told.</summary>
/// <param name="client">Asks the service.</param>
/// <param name="keys">The keys.</param>
/// <param name="name">Its name.</param>
/// <param name="sightings">Where to record.</param>
internal sealed class ConfigWatcher(CommandClient client, string[] keys, string name, List<ConfigSighting> sightings)
{
    /// <summary>How long one stream lasts before its connection breaks.</summary>
    private const int LongestStreamMs = 3_000;

    /// <summary>Waits count in whole milliseconds.</summary>
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, long> _present = [];
    private string? _lastEventId;
    private bool _streams;

    /// <summary>Watches until the play is over.</summary>
    internal async Task RunAsync(bool streams, Func<bool> isOver)
    {
        _streams = streams;
        while (!isOver())
        {
            await WatchAsync().ConfigureAwait(false);
            await client.PauseAsync(0, 200).ConfigureAwait(false);
        }
    }

    /// <summary>Watches until it has seen the last state of each key, or has waited long enough for it.</summary>
    internal async Task CatchUpAsync(IReadOnlyDictionary<string, long> last)
    {
        TimeSpan limit = client.Now + s_patience;
        while (client.Now < limit && last.Any(key => _present.GetValueOrDefault(key.Key, -1) != key.Value))
        {
            await WatchAsync().ConfigureAwait(false);
        }
    }

    private Task WatchAsync() => _streams ? FollowAsync() : Task.WhenAll(keys.Select(PollAsync));

    private async Task PollAsync(string key)
    {
        long known = _present.GetValueOrDefault(key);
        TimeSpan wait = client.Between(1, 3_000);
        Answer<long> answer = await client
            .AskAsync(
                isKeyed: false,
                async (service, _, aborted) =>
                    new Answer<long>(
                        Answer<bool>.Ok,
                        (await service.Configuration.GetAsync(key, null, known == 0 ? null : [known], wait, aborted).ConfigureAwait(false))
                            ?.State
                            .Tag
                            ?? 0
                    ),
                wait
            )
            .ConfigureAwait(false);
        if (answer.Outcome == CallOutcome.Done)
        {
            See(key, answer.Value);
        }
    }

    private async Task FollowAsync()
    {
        TimeSpan time = client.Between(1, LongestStreamMs);
        Answer<IReadOnlyList<ConfigEvent>> answer = await client
            .AskAsync(
                isKeyed: false,
                async (service, _, aborted) =>
                    new Answer<IReadOnlyList<ConfigEvent>>(Answer<bool>.Ok, await ReadAsync(service, time, aborted).ConfigureAwait(false)),
                time
            )
            .ConfigureAwait(false);
        foreach (ConfigEvent one in answer.Value ?? [])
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

    private async Task<IReadOnlyList<ConfigEvent>> ReadAsync(Coordination service, TimeSpan time, CancellationToken aborted)
    {
        var events = new List<ConfigEvent>();
        TimeSpan end = client.Now + time;
        using Subscription<ConfigEvent> stream = await service
            .Configuration.ListenAsync("key-", _ => true, _lastEventId, aborted)
            .ConfigureAwait(false);
        while (end - client.Now >= s_shortest)
        {
            events.AddRange(await stream.ReadAsync(end - client.Now, aborted).ConfigureAwait(false));
        }

        return events;
    }

    private void See(string key, long tag)
    {
        _present[key] = tag;
        sightings.Add(new ConfigSighting(name, key, tag));
    }
}
