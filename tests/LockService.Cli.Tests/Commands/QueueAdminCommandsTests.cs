using LockService.Client;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>The commands that pause, inspect and repair a queue.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class QueueAdminCommandsTests(ServiceFixture service)
{
    [Fact]
    public async Task Queue_is_administered_with_lockctl()
    {
        await using LockServiceClient client = service.NewClient();
        IReadOnlyList<EnqueueResult> sent = await client.Queues.EnqueueAllAsync(
            "by-hand",
            [Message("1"), Message("2"), Message("3"), Message("4") with { DelayMs = 600_000 }]
        );
        string[] ids = [.. sent.Select(message => message.MessageId)];

        Assert.Equal("paused, 3 ready", await RunAsync("pause", "by-hand", "--reason", "the mail server is down"));
        Assert.True((await client.Queues.GetAsync("by-hand"))!.Paused);
        Assert.Contains("paused", await RunAsync("get", "by-hand"), StringComparison.Ordinal);
        Assert.Matches("by-hand .* paused", await RunAsync("list"));
        Assert.Equal("resumed, 3 ready", await RunAsync("resume", "by-hand"));
        Assert.DoesNotContain("paused", await RunAsync("get", "by-hand"), StringComparison.Ordinal);
        Assert.Equal("", await RunAsync("reschedule", "by-hand", ids[3]));
        Assert.Equal("", await RunAsync("reschedule", "by-hand", ids[0], "--delay", "5m"));
        Assert.Equal("", await RunAsync("delete-message", "by-hand", ids[1]));
        Assert.Equal([ids[2], ids[3]], (await RunAsync("messages", "by-hand", "--json")).Split('\n').Select(line => line.Split('"')[3]));
        Assert.Equal("0 redriven", await RunAsync("redrive", "by-hand"));
        Assert.Equal("2 purged", await RunAsync("purge", "by-hand", "--state", "ready"));
        Assert.Equal("1 purged", await RunAsync("purge", "by-hand", "--state", "all"));

        async Task<string> RunAsync(params string[] arguments)
        {
            (int exitCode, string output, string errors) = await Lockctl.RunAsync(service.Address, ["queue", .. arguments]);
            Assert.Equal((0, ""), (exitCode, errors));
            return output;
        }
    }

    [Theory]
    [InlineData("queue purge q --state 7")]
    [InlineData("queue nack q lease --outcome 7")]
    public async Task Number_in_place_of_a_word_is_a_usage_error(string command) =>
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, command.Split(' '))).ExitCode);

    private static NewMessage Message(string body) => new() { Body = new JsonText(System.Text.Encoding.UTF8.GetBytes(body)) };
}
