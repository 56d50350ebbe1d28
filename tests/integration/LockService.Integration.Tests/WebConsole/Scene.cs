using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Testing;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>Creates resources of every kind under one name. Disposing it ends the requests that still wait.</summary>
internal sealed class Scene(Operator who, string name) : IAsyncDisposable
{
    /// <summary>The name is percent-encoded, which the name of a client must not be.</summary>
    private readonly string _owner = name.Split('%')[0];
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _waiting = [];

    internal static IReadOnlyList<string> Kinds { get; } =
    ["locks", "counters", "queues", "semaphores", "elections", "groups", "rate-limits", "config"];

    /// <summary>Every view that reads data.</summary>
    internal IEnumerable<string> Views =>
        [
            "",
            "waits",
            $"owners?owner={_owner}",
            .. Kinds.Select(kind => $"{kind}?prefix={name}"),
            .. Kinds.Select(kind => $"{kind}/{name}"),
        ];

    /// <summary>Creates one resource of each kind. Each has the text as its metadata, body or value.</summary>
    internal async Task CreateAllAsync(string text = "a text")
    {
        await PostAsync("locks", "acquire", new { owner = _owner, metadata = new { text } });
        await PostAsync(
            "semaphores",
            "acquire",
            new
            {
                owner = _owner,
                limit = 5,
                metadata = new { text },
            }
        );
        await PostAsync("elections", "campaign", new { candidate = _owner, value = text });
        await PostAsync("groups", "join", new { member = _owner, data = new { text } });
        await who.PostAsync($"counters/{name}/increment", new { });
        await who.PostAsync($"rate-limits/{name}/take", new { limit = 5, windowMs = 86_400_000 });
        await who.PutAsync($"config/{name}", new { text });
        await DeadLetterAsync(text, text);
    }

    /// <summary>Asks for a lease of an hour.</summary>
    internal Task<JsonNode?> PostAsync(string kind, string operation, object fields)
    {
        JsonNode body = JsonSerializer.SerializeToNode(fields)!;
        body["ttlMs"] = 3_600_000;
        return who.PostAsync($"{kind}/{name}/{operation}", body, _end.Token);
    }

    /// <summary>Starts an acquire or a campaign, and returns once it waits.</summary>
    internal Task WaitAsync(string kind, string owner)
    {
        _waiting.Add(
            kind == "elections"
                ? PostAsync(kind, "campaign", new { candidate = owner, waitMs = 600_000 })
                : PostAsync(kind, "acquire", new { owner, waitMs = 600_000 })
        );
        return Eventually.TrueAsync($"{owner} waits", async () =>
            (await who.GetAsync($"{kind}/{name}"))!.ToJsonString().Contains(owner, StringComparison.Ordinal)
        );
    }

    /// <summary>Starts an acquire of the lock, and returns once it waits. Its owner may be waiting already.</summary>
    internal async Task WaitForLockAsync(string owner, string mode)
    {
        int before = await QueueLengthAsync();
        _waiting.Add(
            PostAsync(
                "locks",
                "acquire",
                new
                {
                    owner,
                    mode,
                    waitMs = 600_000,
                }
            )
        );
        await Eventually.TrueAsync($"{owner} waits", async () => await QueueLengthAsync() > before);

        async Task<int> QueueLengthAsync() => (int)(await who.GetAsync($"locks/{name}"))!["queueLength"]!;
    }

    internal Task EnqueueAsync(object body, string? groupId = null) => who.PostAsync($"queues/{name}/enqueue", new { body, groupId });

    /// <returns>The lease id.</returns>
    internal async Task<string> DequeueAsync(string owner)
    {
        JsonNode? taken = await who.PostAsync(
            $"queues/{name}/dequeue",
            new
            {
                owner,
                leaseMs = 600_000,
                waitMs = 60_000,
            }
        );
        return (string)taken!["messages"]![0]!["leaseId"]!;
    }

    /// <summary>Needs a queue without another message that can be delivered.</summary>
    internal async Task DeadLetterAsync(object body, string reason = "it failed", string? groupId = null)
    {
        await EnqueueAsync(body, groupId);
        await who.PostAsync(
            $"queues/{name}/nack",
            new
            {
                leaseIds = new[] { await DequeueAsync("consumer") },
                outcome = "rejected",
                reason,
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }
}
