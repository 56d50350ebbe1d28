using System.Text.Json.Nodes;
using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Sections;

/// <summary>One instance and its store, which the size section fills with one kind of item and observes from the outside.</summary>
internal sealed class GrowingStore(StoreKind storeKind, ItemKind items) : IAsyncDisposable
{
    private const int ZooKeeperHeapGiB = 4;

    private static readonly TimeSpan s_recoveryTimeout = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_listTimeout = TimeSpan.FromSeconds(15);

    private readonly Filling _filling = new(items.Add, items.Batch);
    private BackingStore? _store;
    private ServiceProcess? _service;

    /// <summary>Locks start with the default settings, to find the default limit. The other kinds start with a raised limit.</summary>
    private bool _hasDefaultSettings = items == ItemKind.Locks;

    internal StoreKind Kind => storeKind;

    internal int Size => _filling.Stored;

    internal TimeSpan FillTime { get; private set; }

    /// <summary>The number of 5xx responses while filling.</summary>
    internal long FillErrors => _filling.ServerErrors;

    /// <summary>The status and body of the first of them.</summary>
    internal string? FirstFillError => _filling.FirstServerError;

    /// <summary>The size at which the default settings rejected a request, or null if they have not.</summary>
    internal int? DefaultLimit { get; private set; }

    /// <summary>The rejection that stopped the filling although the limit was raised, if any.</summary>
    internal string? Rejection => _filling.Rejection;

    internal ZooKeeperEnsemble? Ensemble => _store?.Ensemble;

    internal ServiceProcess Service => _service ?? throw new InvalidOperationException("The service is not running.");

    internal async Task StartAsync()
    {
        _store = await BackingStore.StartAsync(storeKind, ZooKeeperHeapGiB);
        await StartServiceAsync();
        await Service.ReadyAsync();
        if (items == ItemKind.Messages)
        {
            await TimeUntilSuccessAsync(s_recoveryTimeout, () =>
                Service.CallAsync(HttpMethod.Put, ItemKind.QueuePath, """{"maxLength":1000000}""")
            );
        }
    }

    /// <summary>Adds items until the store holds <paramref name="size"/>, or until the total filling time reaches the limit.</summary>
    internal async Task FillAsync(int size, TimeSpan limit)
    {
        _filling.Target = size;
        Fill(limit);
        if (_hasDefaultSettings && _filling.Rejection is not null)
        {
            Console.WriteLine($"The default settings rejected a request at {Size} {items.Key}: {_filling.Rejection}");
            (DefaultLimit, _hasDefaultSettings, _filling.Rejection) = (Size, false, null);
            await RestartAsync();
            Fill(limit);
        }
    }

    /// <summary>Reads up to ten consecutive pages within about three seconds.</summary>
    /// <returns>The time of the first page, which may fill caches, and the median time of the following pages.</returns>
    internal async Task<(TimeSpan First, TimeSpan Warm)> ListAsync()
    {
        List<TimeSpan> times = [];
        string? cursor = null;
        while (times.Count < 2 || (times.Count < 10 && times.Skip(1).Sum(time => time.TotalSeconds) < 3))
        {
            string path = cursor is null ? items.ListPath : $"{items.ListPath}&after={Uri.EscapeDataString(cursor)}";
            JsonNode? page = null;
            times.Add(await TimeUntilSuccessAsync(s_listTimeout, async () => page = await Service.CallAsync(HttpMethod.Get, path)));
            if (page!["items"]!.AsArray().Count == 0)
            {
                throw new InvalidOperationException($"GET {path} returned no items.");
            }

            cursor = (string?)page["next"];
        }

        return (times[0], times.Skip(1).Order().ElementAt((times.Count - 1) / 2));
    }

    /// <summary>Kills the ZooKeeper leader, and returns the time until the next successful write.</summary>
    internal async Task<TimeSpan> FailOverAsync()
    {
        ZooKeeperServer leader = await Ensemble!.LeaderAsync();

        // StopAsync also waits until the process has released its memory. The outage starts before that, and must be measured in full.
        long start = TimeProvider.System.GetTimestamp();
        await leader.StopAsync();
        await TimeUntilSuccessAsync(s_recoveryTimeout, ProbeAsync);
        return TimeProvider.System.GetElapsedTime(start);
    }

    /// <summary>Kills the instance, and returns the time from the start of a new process until its first successful write.</summary>
    internal async Task<TimeSpan> RestartAsync()
    {
        await Service.DisposeAsync();
        _service = null;
        long start = TimeProvider.System.GetTimestamp();
        await StartServiceAsync();
        await TimeUntilSuccessAsync(s_recoveryTimeout, ProbeAsync);
        return TimeProvider.System.GetElapsedTime(start);
    }

    public async ValueTask DisposeAsync()
    {
        await (_service?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_store?.DisposeAsync() ?? ValueTask.CompletedTask);
        (_service, _store) = (null, null);
    }

    /// <summary>Repeats a request while it fails with a 5xx status or a timeout, and returns the total time.</summary>
    private static async Task<TimeSpan> TimeUntilSuccessAsync(TimeSpan timeout, Func<Task> requestAsync)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                await requestAsync();
                return TimeProvider.System.GetElapsedTime(start);
            }
            catch (Exception e) when (IsTransient(e) && TimeProvider.System.GetElapsedTime(start) < timeout)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
            }
        }
    }

    private static bool IsTransient(Exception e) =>
        e is OperationCanceledException or HttpRequestException { StatusCode: null or >= System.Net.HttpStatusCode.InternalServerError };

    private async Task ProbeAsync()
    {
        JsonNode? response = await Service.CallAsync(HttpMethod.Post, items.ProbePath(), items.ProbeBody);
        if (response is null || response["messages"] is JsonArray { Count: 0 })
        {
            throw new HttpRequestException("The dequeue returned no message.");
        }
    }

    private void Fill(TimeSpan limit)
    {
        Conversation[] conversations = [.. Enumerable.Range(0, items.Connections).Select(_ => _filling.NewConversation())];
        using var load = new HttpLoad([Service.Address], [Service.ProcessId], conversations);
        long start = TimeProvider.System.GetTimestamp();
        load.Run(limit - FillTime);
        FillTime += TimeProvider.System.GetElapsedTime(start);
    }

    private async Task StartServiceAsync()
    {
        // The service derives its limits from ZooKeeperMegabytes with a wide margin, so a million locks need more than the real heap.
        string limit =
            storeKind == StoreKind.Embedded ? "--LockService:EmbeddedMaxMegabytes=16384" : "--LockService:ZooKeeperMegabytes=8192";
        _service = await _store!.StartServiceAsync(ServiceProcess.Executable, _hasDefaultSettings ? [] : [limit]);
    }
}
