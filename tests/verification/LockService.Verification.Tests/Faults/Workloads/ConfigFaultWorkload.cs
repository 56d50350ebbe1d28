using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The configuration workload. Clients put, replace, roll back, remove and read keys through random instances, while watchers follow the
/// keys by long poll. One client only reads, at the idle instance.
/// </summary>
internal sealed class ConfigFaultWorkload(ServiceCaller caller, ServiceCaller idle, long start, int seed) : IWorkload
{
    private const int Keys = 3;
    private const int Workers = 8;
    private const int Watchers = 3;

    /// <summary>
    /// After this many requests to one key, the clients switch to a new key. Linearizability is checked per key, and the check would take
    /// too long on a longer history.
    /// </summary>
    private const int RequestsOfAKey = 150;

    private readonly Commands _commands = new(caller, "config", start);
    private readonly ConcurrentQueue<ConfigOperation> _operations = new();
    private readonly ConcurrentQueue<ConfigSighting> _sightings = new();
    private readonly ConcurrentDictionary<(string Watcher, string Key), long> _present = new();
    private readonly ConcurrentDictionary<string, long> _last = new();
    private readonly int[] _requests = new int[Keys];
    private int _bodies;

    public string Name => "configuration";

    public long Operations => caller.Operations + idle.Operations;

    public IReadOnlyDictionary<string, int> Unknown => _commands.Unknown;

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await Task.WhenAll([
            .. Enumerable.Range(0, Workers).Select(worker => WorkAsync(new Random(seed + worker), stop, grace.Over)),
            .. Enumerable.Range(0, Watchers).Select(watcher => WatchAsync($"watcher-{watcher}", watcher % Keys, stop)),
            ReadAtIdleInstanceAsync(new Random(seed - 1), stop),
        ]);
    }

    /// <summary>Reads each key's final state, and lets every watcher poll its keys once more.</summary>
    public async Task<bool> HasSettledAsync()
    {
        foreach (string key in _present.Keys.Select(watch => watch.Key).Distinct())
        {
            if (await caller.GetAsync(0, PathOf(key)) is not { Status: HttpStatusCode.OK or HttpStatusCode.NotFound } state)
            {
                return false;
            }

            _last[key] = state.Version ?? 0;
        }

        bool[] seen = await Task.WhenAll(_present.Keys.Select((watch, turn) => PollAsync(watch.Watcher, watch.Key, turn, TimeSpan.Zero)));
        return seen.All(isAnswered => isAnswered);
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [ConfigChecker.Check([.. _operations], [.. _sightings], _last), LockFaultWorkload.Responses(caller, idle)];

    private static string PathOf(string key) => $"/v1/config/{key}";

    private string KeyOf(int number, int more = 0) =>
        string.Create(CultureInfo.InvariantCulture, $"key-{number}-{Interlocked.Add(ref _requests[number], more) / RequestsOfAKey}");

    private async Task WorkAsync(Random random, CancellationToken stop, CancellationToken giveUp)
    {
        var known = new Dictionary<string, ConfigOperation>();
        while (!stop.IsCancellationRequested)
        {
            string key = KeyOf(random.Next(Keys), more: 1);
            ConfigOperation? before = known.GetValueOrDefault(key);
            ConfigCall call = random.Next(12) switch
            {
                0 => ConfigCall.Remove,
                1 => ConfigCall.Create,
                < 5 => ConfigCall.Put,
                < 7 when before is { Version: > 0 } => ConfigCall.Replace,
                7 when before is { Version: > 1 } => ConfigCall.RollBack,
                _ => ConfigCall.Read,
            };
            if (
                await (call == ConfigCall.Read ? ReadAsync(caller, key, random) : ChangeAsync(key, call, before, random, giveUp)) is
                { } recorded
            )
            {
                known[key] = recorded;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(100, 600)), TimeProvider.System, CancellationToken.None);
        }
    }

    private async Task ReadAtIdleInstanceAsync(Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await ReadAsync(idle, KeyOf(random.Next(Keys), more: 1), random);
            await ServiceCaller.PauseAsync(100, 600);
        }
    }

    /// <returns>The recorded read, or null if it failed.</returns>
    private async Task<ConfigOperation?> ReadAsync(ServiceCaller reader, string key, Random random)
    {
        TimeSpan invoked = _commands.Now;
        Reply? reply = await reader.GetAsync(random.Next(reader.Count), PathOf(key));
        if (reply?.Status != HttpStatusCode.NotFound && reader.Judge(reply, $"A read of {key}") != CallOutcome.Done)
        {
            return null;
        }

        return Add(
            new ConfigOperation
            {
                Key = key,
                Call = ConfigCall.Read,
                Invoked = invoked,
                Completed = _commands.Now,
                Outcome = CallOutcome.Done,
                Body = reply!.Status == HttpStatusCode.OK ? reply.Text("text") : "",
                Version = reply.ConfigVersion ?? 0,
                Tag = reply.Version ?? 0,
            }
        );
    }

    /// <returns>The recorded write if it reveals the key's new version and body, otherwise null.</returns>
    private async Task<ConfigOperation?> ChangeAsync(
        string key,
        ConfigCall call,
        ConfigOperation? before,
        Random random,
        CancellationToken giveUp
    )
    {
        string text = string.Create(CultureInfo.InvariantCulture, $"body {Interlocked.Increment(ref _bodies)}");
        long wanted = call == ConfigCall.RollBack ? random.NextInt64(1, before!.Version) : before?.Version ?? 0;
        ServiceCommand command = call switch
        {
            ConfigCall.Remove => new ServiceCommand(HttpMethod.Delete, PathOf(key), Body: null),
            ConfigCall.RollBack => new ServiceCommand(HttpMethod.Post, $"{PathOf(key)}/rollback", new { version = wanted }),
            ConfigCall.Create => new ServiceCommand(HttpMethod.Put, PathOf(key), new { text }, new HttpCondition("If-None-Match", "*")),
            ConfigCall.Replace => new ServiceCommand(HttpMethod.Put, PathOf(key), new { text }, HttpCondition.Is(before!.Tag)),
            _ => new ServiceCommand(HttpMethod.Put, PathOf(key), new { text }),
        };
        TimeSpan invoked = _commands.Now;
        (CallOutcome outcome, Reply? reply) = await _commands.AskAsync(random, command, giveUp, refusals: [404, 412]);
        if (outcome == CallOutcome.Rejected && reply is null)
        {
            return null;
        }

        bool tellsState = outcome == CallOutcome.Done && call != ConfigCall.Remove;
        ConfigOperation recorded = Add(
            new ConfigOperation
            {
                Key = key,
                Call = call,
                Invoked = invoked,
                Completed = _commands.Now,
                Outcome = outcome,
                Body = call is ConfigCall.Remove or ConfigCall.RollBack ? "" : text,
                Version = tellsState ? reply!.Number("version") : 0,
                Tag = tellsState ? reply!.Version!.Value : 0,
                KnownVersion = call is ConfigCall.Replace or ConfigCall.RollBack ? wanted : 0,
                KnownBody = call == ConfigCall.Replace ? before!.Body : "",
            }
        );
        return tellsState && call != ConfigCall.RollBack ? recorded : null;
    }

    private ConfigOperation Add(ConfigOperation operation)
    {
        _operations.Enqueue(operation);
        return operation;
    }

    private async Task WatchAsync(string watcher, int number, CancellationToken stop)
    {
        for (int turn = 0; !stop.IsCancellationRequested; turn++)
        {
            await PollAsync(watcher, KeyOf(number), turn, TimeSpan.FromSeconds(2));
            await ServiceCaller.PauseAsync(0, 200);
        }
    }

    /// <returns>Whether the poll succeeded.</returns>
    private async Task<bool> PollAsync(string watcher, string key, int instance, TimeSpan wait)
    {
        long known = _present.GetValueOrDefault((watcher, key));
        string path = string.Create(CultureInfo.InvariantCulture, $"{PathOf(key)}?waitMs={wait.TotalMilliseconds}");
        Reply? reply = await caller.GetAsync(instance, path, wait, known == 0 ? null : HttpCondition.IsNot(known));
        switch (reply?.Status)
        {
            case HttpStatusCode.NotModified:
                return true;
            case HttpStatusCode.OK or HttpStatusCode.NotFound:
                long tag = reply.Version ?? 0;
                _present[(watcher, key)] = tag;
                _sightings.Enqueue(new ConfigSighting(watcher, key, tag));
                return true;
            default:
                caller.Judge(reply, $"A long poll of {key}", 429);
                return false;
        }
    }
}
