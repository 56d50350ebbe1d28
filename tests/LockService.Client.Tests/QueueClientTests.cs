using System.Text;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Testing;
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
}
