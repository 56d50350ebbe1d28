using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Deployed;

namespace LockService.Benchmarks.Queues;

/// <summary>The service's queues over plain HTTP, with the requests that the libraries send. Each client stays at one instance.</summary>
internal sealed class ServiceQueues(ServiceDeployment service) : QueueSystem(service.Name)
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(100);

    private int _retries;

    internal ServiceDeployment Service => service;

    internal override bool HasGroups => true;

    /// <summary>The number of requests so far that got a 429 or a 5xx, and were sent again.</summary>
    internal int Retries => Volatile.Read(ref _retries);

    internal override Task<IQueueClient> ConnectAsync(QueueWorkload workload, int client) =>
        Task.FromResult<IQueueClient>(new Client(this, workload, client % service.InstanceCount));

    public override ValueTask DisposeAsync() => service.DisposeAsync();

    private async Task<JsonNode?> PostAsync(int instance, string path, string json, bool hasKey, CancellationToken cancellationToken)
    {
        string? key = hasKey ? Guid.NewGuid().ToString("N") : null;
        for (bool isRetry = false; ; isRetry = true)
        {
            try
            {
                // The retry of an ack finds its leases ended if an earlier attempt was applied.
                return await service.SendAsync(instance, path, json, key, isRetry ? HttpStatusCode.Gone : null, cancellationToken);
            }
            catch (HttpRequestException e) when (e.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError)
            {
                Interlocked.Increment(ref _retries);
                await Task.Delay(s_retryPause, TimeProvider.System, cancellationToken);
            }
        }
    }

    private sealed class Client(ServiceQueues system, QueueWorkload workload, int instance) : IQueueClient
    {
        private readonly string _queue = $"queues/{workload.Key}";
        private string[] _leaseIds = [];

        public Task EnqueueAsync(int[] numbers)
        {
            string json = numbers is [int only] ? MessageOf(only) : $$"""{"messages":[{{string.Join(',', numbers.Select(MessageOf))}}]}""";
            return system.PostAsync(instance, $"{_queue}/enqueue", json, hasKey: true, CancellationToken.None);
        }

        public async Task<int[]> DequeueAsync(CancellationToken cancellationToken)
        {
            string json = $$"""{"max":{{workload.DequeueSize}},"waitMs":20000}""";
            JsonNode? dequeued = await system.PostAsync(instance, $"{_queue}/dequeue", json, hasKey: true, cancellationToken);
            JsonArray messages = dequeued!["messages"]!.AsArray();
            _leaseIds = [.. messages.Select(message => (string)message!["leaseId"]!)];
            return [.. messages.Select(message => MessageBody.NumberOf(message!["body"]))];
        }

        public Task AckAsync()
        {
            string json = JsonSerializer.Serialize(new { leaseIds = _leaseIds });
            return system.PostAsync(instance, $"{_queue}/ack", json, hasKey: false, CancellationToken.None);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private string MessageOf(int number) =>
            workload.Groups is { } groups
                ? $$"""{"body":{{MessageBody.Of(number)}},"groupId":"group-{{number % groups}}"}"""
                : $$"""{"body":{{MessageBody.Of(number)}} }""";
    }
}
