using System.Collections.Concurrent;
using System.Text;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Queue administration through the client.</summary>
public sealed class QueueClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Message_nested_as_deeply_as_a_request_allows_can_be_read_back()
    {
        string body = new string('[', ContractJson.MaxDepth - 1) + new string(']', ContractJson.MaxDepth - 1);
        using var http = new HttpClient { BaseAddress = service.Address };
        using var request = new StringContent($$"""{"body":{{body}}}""", Encoding.UTF8, "application/json");
        (await http.PostAsync("/v1/queues/deep/enqueue", request)).EnsureSuccessStatusCode();

        QueueMessageReply message = Assert.Single(await _client.Queues.Messages.ListAsync("deep", "ready").ToListAsync());

        Assert.Equal(body, message.Body.ToString());
    }

    [Fact]
    public async Task Group_is_listed_past_empty_pages()
    {
        using var paged = new FakeService();
        paged.Next = (request, _) =>
        {
            string page =
                paged.Addresses.Count < 3 ? $$"""{"items":[],"next":"{{paged.Addresses.Count}}"}""" : """{"items":[{"messageId":"m"}]}""";
            return Task.FromResult(new HttpResponseMessage { Content = new StringContent(page) });
        };
        await using LockServiceClient client = paged.NewClient();

        Assert.Equal("m", (await client.Queues.Messages.ListGroupAsync("q", "a&b").SingleAsync()).MessageId);
        Assert.Equal("?state=ready&groupId=a%26b&after=2", paged.Addresses.Last().Query);
    }

    [Fact]
    public async Task Purge_of_a_group_warns_of_its_leased_message()
    {
        var logger = new FakeLogger<LockServiceClient>();
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address }, logger);
        await client.Queues.EnqueueAsync("running", 1, new EnqueueOptions { GroupId = "a" });
        using var http = new HttpClient();
        using HttpResponseMessage leased = await http.PostAsync(new Uri(service.Address, "/v1/queues/running/dequeue"), content: null);
        leased.EnsureSuccessStatusCode();

        Assert.Equal(0, await client.Queues.Messages.PurgeGroupAsync("running", "a"));

        Assert.Contains(logger.Collector.GetSnapshot(), line => line.Message.Contains("kept 1 leased", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Purge_of_a_group_spares_the_other_messages()
    {
        await _client.Queues.EnqueueAsync("cancelled", 1, new EnqueueOptions { GroupId = "a" });
        await _client.Queues.EnqueueAsync("cancelled", 2, new EnqueueOptions { GroupId = "b" });

        await Assert.ThrowsAsync<ArgumentNullException>(() => _client.Queues.Messages.PurgeGroupAsync("cancelled", null!));
        Assert.Equal(1, await _client.Queues.Messages.PurgeGroupAsync("cancelled", "a"));

        Assert.Equal("b", (await _client.Queues.Messages.ListAsync("cancelled").SingleAsync()).GroupId);
    }

    [Fact]
    public async Task Revoked_message_stays_leased_unless_the_revocation_is_forced()
    {
        await _client.Queues.SetAsync("revoked", new SetQueueRequest { BackoffMs = 0 });
        string id = (await _client.Queues.EnqueueAsync("revoked", 1)).MessageId;
        using var http = new HttpClient { BaseAddress = service.Address };
        using var dequeue = new StringContent("""{"leaseMs":3600000}""", Encoding.UTF8, "application/json");
        (await http.PostAsync("/v1/queues/revoked/dequeue", dequeue)).EnsureSuccessStatusCode();
        QueueMessageClient messages = _client.Queues.Messages;
        string version = (await messages.GetAsync("revoked", id))!.Version!;

        Assert.True(await messages.RevokeAsync("revoked", id, version));
        Assert.True(await messages.GetAsync("revoked", id) is { State: "leased", Revoked: true });
        Assert.True(await messages.RevokeAsync("revoked", id, version, force: true));
        Assert.Equal("ready", (await messages.GetAsync("revoked", id))!.State);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Handler_that_always_hangs_becomes_a_dead_letter_and_overlaps_no_other_handler_of_its_group()
    {
        var settings = new SetQueueRequest
        {
            MaxHoldMs = 2_000,
            MaxDeliveries = 3,
            BackoffMs = 0,
            OnDeadLetter = DeadLetterEffect.Continue,
        };
        await _client.Queues.SetAsync("hanging", settings);
        await _client.Queues.EnqueueAsync("hanging", "hangs", new EnqueueOptions { GroupId = "one" });
        await _client.Queues.EnqueueAsync("hanging", "works", new EnqueueOptions { GroupId = "one" });
        ConcurrentQueue<string> log = [];
        LockServiceClient[] workers = [service.NewClient(), service.NewClient(), service.NewClient()];

        Task consuming = Task.WhenAll(
            workers.Select(worker => worker.Queues.ConsumeAsync<string>("hanging", HandleAsync, new() { Lease = TimeSpan.FromSeconds(10) }))
        );
        await Eventually.TrueAsync("the group continues", () => log.Contains("works"), TimeSpan.FromMinutes(2));
        await Task.WhenAll([.. workers.Select(worker => worker.DisposeAsync().AsTask()), consuming]);

        Assert.Equal(["hangs", "stopped", "hangs", "stopped", "hangs", "stopped", "works"], log);
        QueueMessageReply dead = await _client.Queues.Messages.ListAsync("hanging", "dead").SingleAsync();
        Assert.StartsWith("Ran out of time", dead.Deliveries[^1].Reason, StringComparison.Ordinal);

        async Task HandleAsync(QueueMessage<string> message, CancellationToken cancellationToken)
        {
            log.Enqueue(message.Body);
            if (message.Body == "hangs")
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

                // Stopping takes time, in which no other worker may start.
                await Task.Delay(TimeSpan.FromMilliseconds(300), TimeProvider.System, CancellationToken.None);
                log.Enqueue("stopped");
            }
        }
    }

    [Fact]
    public async Task Dead_letter_records_the_consumer_and_reason_and_can_be_rescheduled()
    {
        await _client.Queues.SetAsync("mended", new SetQueueRequest { MaxDeliveries = 1 });
        (string id, _) = await _client.Queues.EnqueueAsync("mended", new JsonText("1"u8.ToArray()));
        using var stop = new CancellationTokenSource();
        Task work = _client.Queues.ConsumeAsync(
            "mended",
            (_, _) => throw new InvalidOperationException("No such address."),
            cancellationToken: stop.Token
        );
        await Eventually.TrueAsync("it is a dead letter", async () => await _client.Queues.GetAsync("mended") is { DeadLettered: 1 });
        await stop.CancelAsync();
        await work;

        QueueMessageReply dead = Assert.Single(await _client.Queues.Messages.ListAsync("mended", "dead").ToListAsync());

        DeliveryReply delivery = Assert.Single(dead.Deliveries);
        Assert.Equal(
            (id, DeliveryEnd.Failed, "No such address.", new LockServiceOptions().Owner),
            (dead.MessageId, delivery.Ended, delivery.Reason, delivery.Owner)
        );
        Assert.Equal(
            "ready",
            (await _client.Queues.Messages.ChangeAsync("mended", id, new ChangeMessageRequest { DelayMs = 0 }, "mended"))!.State
        );
        Assert.Equal(0, await _client.Queues.Messages.RedriveAsync("mended"));
        await _client.Queues.Messages.RemoveAsync("mended", id, force: true);
        Assert.Null(await _client.Queues.Messages.GetAsync("mended", id));
    }

    [Fact]
    public void Null_selection_or_condition_is_rejected_instead_of_being_omitted()
    {
        Assert.Throws<ArgumentNullException>("MessageIds", () => new RedriveRequest { MessageIds = null });
        Assert.Throws<ArgumentNullException>("AsOf", () => new RedriveRequest { AsOf = null });
        Assert.Throws<ArgumentNullException>("AsOf", () => new PurgeRequest { AsOf = null });
        Assert.Throws<ArgumentNullException>("AsOf", () => new PurgeGroupRequest { AsOf = null });
    }
}
