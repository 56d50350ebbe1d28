using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Sections;

/// <summary>The state of the service at one moment of the endurance run. The counts are totals since the start.</summary>
internal sealed record EnduranceSample(
    double Minute,
    long Requests,
    long Errors,
    double ResidentMiB,
    double HeapMiB,
    long Znodes,
    double DiskMiB,
    string? FirstError
);

/// <summary>
/// Looks for leaks: runs mixed work at a fixed rate on the embedded store, never uses a name twice, and samples memory, znodes and disk
/// use. The service has its default settings.
/// </summary>
internal sealed class EnduranceSection(ServiceProcess service)
{
    private const int RequestsPerIteration = 16;
    private const int Samples = 90;
    private const int MaxAttempts = 5;

    private long _requests;
    private long _errors;
    private string? _firstError;

    internal static ResultFile<EnduranceSample> FileFor(BenchmarkOptions options) => new(options.Results, "endurance");

    internal static async Task RunAsync(BenchmarkOptions options)
    {
        ResultFile<EnduranceSample> results = FileFor(options);
        DirectoryInfo data = Directory.CreateTempSubdirectory("lockservice-benchmark-");
        await results.TryAsync("endurance", async () =>
        {
            int port = FreePort.Next();
            await using ServiceProcess service = await ServiceProcess.StartAsync(
                ServiceProcess.Executable,
                "",
                [$"TEST_LOCKSERVICE_STORE_PORT={port}"],
                [$"--LockService:DataDirectory={data.FullName}"]
            );
            await service.ReadyAsync();
            await new EnduranceSection(service).MeasureAsync(options, data, port, results);
        });
        data.Delete(recursive: true);
    }

    /// <summary>Reads the number of znodes with ZooKeeper's <c>mntr</c> command.</summary>
    internal static async Task<long> CountZnodesAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        await client.GetStream().WriteAsync("mntr"u8.ToArray());
        using var reader = new StreamReader(client.GetStream());
        string[] words = (await reader.ReadToEndAsync()).Split('\t', '\n');
        return long.Parse(words[Array.IndexOf(words, "zk_znode_count") + 1], CultureInfo.InvariantCulture);
    }

    private async Task MeasureAsync(BenchmarkOptions options, DirectoryInfo data, int port, ResultFile<EnduranceSample> results)
    {
        TimeSpan duration = options.TotalTime ?? TimeSpan.FromMinutes(30);
        long start = TimeProvider.System.GetTimestamp();
        List<Task> running = [];
        long iterations = 0;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200), TimeProvider.System);
        for (int sample = 1; sample <= Samples && await timer.WaitForNextTickAsync(); )
        {
            TimeSpan elapsed = TimeProvider.System.GetElapsedTime(start);
            running.RemoveAll(task => task.IsCompleted);
            while (iterations < elapsed.TotalSeconds * options.Rate / RequestsPerIteration)
            {
                running.Add(IterateAsync($"name-{iterations++}"));
            }

            if (elapsed >= duration * sample / Samples)
            {
                sample++;
                results.Add(
                    new EnduranceSample(
                        Math.Round(elapsed.TotalMinutes, 2),
                        Interlocked.Read(ref _requests),
                        Interlocked.Read(ref _errors),
                        Math.Round(ProcessFigures.MemoryMiB(service.ProcessId), 1),
                        Math.Round(await service.MetricAsync("dotnet_gc_last_collection_heap_size_bytes") / (1 << 20), 1),
                        await CountZnodesAsync(port),
                        Math.Round(data.EnumerateFiles().Sum(file => (double)file.Length) / (1 << 20), 1),
                        _firstError
                    )
                );
            }
        }

        await Task.WhenAll(running);
    }

    /// <summary>Sends <see cref="RequestsPerIteration"/> requests. Every resource is released, deleted, or left to expire.</summary>
    private async Task IterateAsync(string name)
    {
        JsonNode? lease = await PostAsync($"locks/{name}/acquire", """{"ttlMs":60000}""", isKeyed: true);
        await PostAsync($"locks/{name}/renew", $$"""{"leaseId":"{{lease?["leaseId"]}}"}""");
        await PostAsync($"locks/{name}/release", $$"""{"leaseId":"{{lease?["leaseId"]}}"}""");
        await PostAsync($"locks/abandoned-{name}/acquire", """{"ttlMs":5000}""");

        JsonNode? permit = await PostAsync($"semaphores/{name}/acquire", """{"limit":3,"ttlMs":60000}""");
        await PostAsync($"semaphores/{name}/release", $$"""{"leaseId":"{{permit?["leaseId"]}}"}""");

        await PostAsync($"counters/{name}/increment", "{}", isKeyed: true);
        await SendAsync(HttpMethod.Delete, $"counters/{name}");
        await PostAsync($"rate-limits/{name}/take", """{"limit":5,"windowMs":1000}""");

        foreach (string queue in (string[])["shared", name])
        {
            await PostAsync($"queues/{queue}/enqueue", """{"body":{"n":1}}""", isKeyed: true);
            JsonNode? delivery = await PostAsync($"queues/{queue}/dequeue", """{"waitMs":5000}""");
            JsonNode? message = delivery?["messages"]?.AsArray().FirstOrDefault();
            await PostAsync($"queues/{queue}/ack", $$"""{"leaseIds":["{{message?["leaseId"]}}"]}""");
        }

        await SendAsync(HttpMethod.Delete, $"queues/{name}");
    }

    private Task<JsonNode?> PostAsync(string path, string json, bool isKeyed = false) => SendAsync(HttpMethod.Post, path, json, isKeyed);

    /// <summary>
    /// Retries after 503 and 504, as a client would, because a lost deletion would look like a leak. Counts every failed attempt, and
    /// returns null if the request failed for good.
    /// </summary>
    private async Task<JsonNode?> SendAsync(HttpMethod method, string path, string? json = null, bool isKeyed = false)
    {
        string? key = isKeyed ? Guid.NewGuid().ToString("N") : null;
        Interlocked.Increment(ref _requests);
        for (int attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            try
            {
                return await service.CallAsync(method, "/v1/" + path, json, key);
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
            {
                Interlocked.Increment(ref _errors);
                Interlocked.CompareExchange(ref _firstError, e.Message, null);
                if (e is HttpRequestException { StatusCode: < HttpStatusCode.InternalServerError })
                {
                    break;
                }
            }

            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        }

        return null;
    }
}
