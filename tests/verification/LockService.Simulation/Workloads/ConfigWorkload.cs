using System.Globalization;
using System.Text;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Simulation.Streams;
using LockService.Store.Documents;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The configuration workload. Clients put, replace, roll back, remove and read a few keys, while watchers follow them by long poll or
/// event stream and reconnect to any instance.
/// </summary>
internal sealed class ConfigWorkload : IWorkload
{
    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly CommandClient _client;
    private readonly string[] _keys;
    private readonly List<ConfigOperation> _operations = [];
    private readonly List<ConfigSighting> _sightings = [];
    private readonly List<ConfigWatcher> _watchers = [];
    private readonly Dictionary<string, long> _last = [];
    private int _bodies;
    private bool _isOver;

    internal ConfigWorkload(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _client = new CommandClient(cluster, "config");
        _keys = [.. Enumerable.Range(0, _random.Next(1, 4)).Select(number => string.Create(CultureInfo.InvariantCulture, $"key-{number}"))];
        int watchers = _random.Next(0, 4);
        for (int i = 0; i < watchers; i++)
        {
            _watchers.Add(new ConfigWatcher(_client, _keys, string.Create(CultureInfo.InvariantCulture, $"watcher-{i}"), _sightings));
        }
    }

    public async Task RunAsync()
    {
        Task[] watching = [.. _watchers.Select(watcher => watcher.RunAsync(streams: _random.Next(2) == 0, () => _isOver))];
        await Task.WhenAll(Enumerable.Range(0, _random.Next(1, 8)).Select(_ => WorkAsync(_random.Next(5, 40))));
        _isOver = true;
        await Task.WhenAll(watching);
    }

    public async Task ConcludeAsync()
    {
        foreach (string key in _keys)
        {
            _last[key] = await _client.KnowAsync(
                async (service, aborted) => (await service.Configuration.GetAsync(key, null, null, TimeSpan.Zero, aborted))?.State.Tag ?? 0
            );
        }

        await Task.WhenAll(_watchers.Select(watcher => watcher.CatchUpAsync(_last)));
    }

    public IEnumerable<IStreamWatcher> WatchStreams() => [StreamKinds.ConfigKey(_cluster, _keys[0])];

    public IEnumerable<CheckReport> Check(FaultTimes faults) => [ConfigChecker.Check(_operations, _sightings, _last)];

    private async Task WorkAsync(int turns)
    {
        var known = new Dictionary<string, ConfigOperation>();
        for (int i = 0; i < turns; i++)
        {
            string key = _keys[_random.Next(_keys.Length)];
            ConfigOperation? before = known.GetValueOrDefault(key);
            ConfigCall call = _random.Next(12) switch
            {
                0 => ConfigCall.Remove,
                1 => ConfigCall.Create,
                < 5 => ConfigCall.Put,
                < 7 when before is { Version: > 0 } => ConfigCall.Replace,
                7 when before is { Version: > 1 } => ConfigCall.RollBack,
                _ => ConfigCall.Read,
            };
            ConfigOperation? told = call == ConfigCall.Read ? await ReadAsync(key, before) : await ChangeAsync(key, call, before);
            if (told is not null)
            {
                known[key] = told;
            }

            await _client.PauseAsync(0, 100);
        }
    }

    /// <returns>The recorded read, or null if it failed.</returns>
    private async Task<ConfigOperation?> ReadAsync(string key, ConfigOperation? before)
    {
        bool polls = before is { Tag: > 0 } && _random.Next(3) == 0;
        TimeSpan wait = polls ? _client.Between(1, 1_000) : TimeSpan.Zero;
        TimeSpan invoked = _client.Now;
        Response<ConfigValue?> response = await _client.AskAsync(
            isKeyed: false,
            async (service, _, aborted) =>
                new Response<ConfigValue?>(
                    Response<bool>.Ok,
                    await service.Configuration.GetAsync(key, null, polls ? [before!.Tag] : null, wait, aborted)
                ),
            wait
        );
        if (response.Outcome != CallOutcome.Done)
        {
            return null;
        }

        string body =
            response.Value is not { } value ? ""
            : value.Body is { } bytes ? Encoding.ASCII.GetString(bytes.Span)
            : before!.Body;
        return Add(
            new ConfigOperation
            {
                Key = key,
                Call = ConfigCall.Read,
                Invoked = invoked,
                Completed = _client.Now,
                Outcome = CallOutcome.Done,
                Body = body,
                Version = response.Value?.State.Version ?? 0,
                Tag = response.Value?.State.Tag ?? 0,
            }
        );
    }

    /// <returns>The recorded write if it reveals the key's new version and body, otherwise null.</returns>
    private async Task<ConfigOperation?> ChangeAsync(string key, ConfigCall call, ConfigOperation? before)
    {
        string body = string.Create(CultureInfo.InvariantCulture, $"body {++_bodies}");
        long wanted = call == ConfigCall.RollBack ? _random.NextInt64(1, before!.Version) : before?.Version ?? 0;
        TimeSpan invoked = _client.Now;
        Response<ConfigState?> response = await _client.AskAsync(isKeyed: _random.Next(3) == 0, async (service, request, aborted) =>
        {
            if (call == ConfigCall.Remove)
            {
                RemoveResult removed = await service.Configuration.RemoveAsync(key, StateCondition.None, request, aborted);
                return new Response<ConfigState?>(removed == RemoveResult.Removed ? Response<bool>.Ok : Response<bool>.Held);
            }

            StateCondition condition = call switch
            {
                ConfigCall.Create => new StateCondition(Exists: false),
                ConfigCall.Replace => new StateCondition(Versions: [before!.Tag]),
                _ => StateCondition.None,
            };
            ConfigState? after =
                call == ConfigCall.RollBack
                    ? (
                        await service.Configuration.RollBackAsync(key, wanted, "", StateCondition.None, request, aborted)
                        as RollBackResult.Done
                    )?.State
                    : await service.Configuration.PutAsync(
                        key,
                        new NewConfig(Encoding.ASCII.GetBytes(body), "text/plain", "", null),
                        condition,
                        request,
                        aborted
                    );
            return new Response<ConfigState?>(after is null ? Response<bool>.Held : Response<bool>.Ok, after);
        });
        if (response.Outcome == CallOutcome.Rejected && response.Status != Response<bool>.Held)
        {
            return null;
        }

        ConfigOperation told = Add(
            new ConfigOperation
            {
                Key = key,
                Call = call,
                Invoked = invoked,
                Completed = _client.Now,
                Outcome = response.Outcome,
                Body = call is ConfigCall.Remove or ConfigCall.RollBack ? "" : body,
                Version = response.Value?.Version ?? 0,
                Tag = response.Value?.Tag ?? 0,
                KnownVersion = call is ConfigCall.Replace or ConfigCall.RollBack ? wanted : 0,
                KnownBody = call == ConfigCall.Replace ? before!.Body : "",
            }
        );
        return response.Value is not null && call != ConfigCall.RollBack ? told : null;
    }

    private ConfigOperation Add(ConfigOperation operation)
    {
        _operations.Add(operation);
        _cluster.Tell("client", operation.ToString());
        return operation;
    }
}
