using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Contracts;
using LockService.Contracts.Queues;

namespace LockService.Client.Driver;

/// <summary>The steps <c>enqueue</c>, <c>enqueueAll</c> and <c>work</c>.</summary>
internal static class QueueSteps
{
    internal static async Task<JsonObject> EnqueueAsync(LockServiceClient client, string queue, JsonText body, JsonObject step)
    {
        using var producer = new Activity("producer");
        if (ActivityContext.TryParse((string?)step["traceparent"], null, out ActivityContext parent))
        {
            producer.SetParentId(parent.TraceId, parent.SpanId, parent.TraceFlags).Start();
        }

        Task<EnqueueResult> sending = StepOptions.Enqueue(step) is { } options
            ? client.Queues.EnqueueAsync(queue, body, options)
            : client.Queues.EnqueueAsync(queue, body);
        return new() { ["duplicate"] = (await sending).IsDuplicate };
    }

    internal static async Task<JsonObject> EnqueueAllAsync(LockServiceClient client, string queue, JsonObject step)
    {
        IReadOnlyList<EnqueueResult> results = await client.Queues.EnqueueAllAsync(queue, [.. step["messages"]!.AsArray().Select(Parse)]);
        return new() { ["duplicates"] = new JsonArray([.. results.Select(result => (JsonNode)result.IsDuplicate)]) };

        static NewMessage Parse(JsonNode? message) =>
            new()
            {
                Body = new JsonText(Encoding.UTF8.GetBytes(message!["body"]!.ToJsonString())),
                GroupId = (string?)message["groupId"],
                DeduplicationKey = (string?)message["deduplicationKey"],
            };
    }

    internal static async Task<JsonObject> WorkAsync(LockServiceClient client, string queue, JsonObject step)
    {
        JsonArray bodies = [];
        JsonObject result = new() { ["bodies"] = bodies };
        using var stop = new CancellationTokenSource();
        Task consuming = client.Queues.ConsumeAsync(queue, HandleAsync, StepOptions.Consumer(step), stop.Token);
        if ((string?)step["stopAfter"] is { } counter)
        {
            await client.Counters.IncrementAsync(counter);
            await stop.CancelAsync();
        }

        await consuming;
        return result;

        TimeSpan? Time(string field) => step[field] is { } value ? TimeSpan.FromMilliseconds((double)value) : null;

        async Task HandleAsync(QueueMessage<JsonText> message, CancellationToken cancellationToken)
        {
            int call;
            lock (bodies)
            {
                bodies.Add(JsonNode.Parse(message.Body.Utf8.Span));
                call = bodies.Count;
                result["deliveryCount"] = message.DeliveryCount;
                result["groupId"] = message.GroupId;
                result["traceparent"] = message.TraceParent;
            }

            if (call == (int)step["count"]!)
            {
                await stop.CancelAsync();
            }

            await Task.Delay(Time("busyMs") ?? TimeSpan.Zero, TimeProvider.System, cancellationToken);
            if (call <= ((int?)step["fail"] ?? 0))
            {
                string reason = (string?)step["reason"] ?? "";
                throw (string?)step["outcome"] switch
                {
                    "released" => new ReleaseMessageException(Time("delayMs")!.Value),
                    "rejected" => new RejectMessageException(reason),
                    "unprintable" => new UnprintableException(),
                    _ => new InvalidOperationException(reason),
                };
            }
        }
    }

    private sealed class UnprintableException : Exception
    {
        private readonly string[] _arguments = [];

        public override string Message => _arguments[0];
    }
}
