using LockService.Contracts;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>What operators do with queues, from a program and from the command line.</summary>
[Collection(SharedService.Name)]
public sealed class QueueOperationTests(BrittleService service) : IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task A_dead_letter_tells_which_worker_failed_and_why_and_is_mended()
    {
        await _client.Queues.SetAsync("mended", new SetQueueRequest { MaxDeliveries = 1 });
        string id = await _client.Queues.EnqueueAsync("mended", new JsonText("1"u8.ToArray()));
        using var stop = new CancellationTokenSource();
        Task work = _client.Queues.WorkAsync(
            "mended",
            (_, _) => throw new InvalidOperationException("No such address."),
            cancellation: stop.Token
        );
        await Eventually.TrueAsync("it is a dead letter", async () => await _client.Queues.FindAsync("mended") is { DeadLettered: 1 });
        await stop.CancelAsync();
        await work;

        QueueMessageReply dead = Assert.Single(await _client.Queues.Messages.ListAsync("mended", "dead").ToListAsync());

        DeliveryReply delivery = Assert.Single(dead.Deliveries);
        Assert.Equal(
            (id, DeliveryEnd.Nacked, "No such address.", new LockServiceOptions().Owner),
            (dead.MessageId, delivery.Ended, delivery.Reason, delivery.Owner)
        );
        Assert.Equal(
            "ready",
            (await _client.Queues.Messages.ChangeAsync("mended", id, new ChangeMessageRequest { DelayMs = 0 }, "mended"))!.State
        );
        Assert.Equal(0, await _client.Queues.Messages.RedriveAsync("mended"));
        await _client.Queues.Messages.RemoveAsync("mended", id, force: true);
        Assert.Null(await _client.Queues.Messages.FindAsync("mended", id));
    }

    [Fact]
    public async Task Queues_are_mended_from_the_command_line()
    {
        IReadOnlyList<string> ids = await _client.Queues.EnqueueAsync(
            "by-hand",
            [Message("1"), Message("2"), Message("3"), Message("4") with { DelayMs = 600_000 }]
        );

        Assert.Equal("3 ready until it is resumed", await RunAsync("pause", "by-hand", "--reason", "the mail server is away"));
        Assert.True((await _client.Queues.FindAsync("by-hand"))!.Paused);
        Assert.Equal("3 ready", await RunAsync("resume", "by-hand"));
        Assert.Equal("", await RunAsync("deliver", "by-hand", ids[3]));
        Assert.Equal("", await RunAsync("deliver", "by-hand", ids[0], "--in", "5m"));
        Assert.Equal("", await RunAsync("remove", "by-hand", ids[1]));
        Assert.Equal([ids[2], ids[3]], (await RunAsync("messages", "by-hand", "--json")).Split('\n').Select(line => line.Split('"')[3]));
        Assert.Equal("0 put back", await RunAsync("redrive", "by-hand"));
        Assert.Equal("2 removed", await RunAsync("purge", "by-hand", "--state", "ready"));
        Assert.Equal("1 removed", await RunAsync("purge", "by-hand", "--state", "all"));

        async Task<string> RunAsync(params string[] arguments)
        {
            (int exitCode, string output, string errors) = await Lockctl.RunAsync(service.Address, ["queue", .. arguments]);
            Assert.Equal((0, ""), (exitCode, errors));
            return output;
        }
    }

    private static NewMessage Message(string body) => new() { Body = new JsonText(System.Text.Encoding.UTF8.GetBytes(body)) };
}
