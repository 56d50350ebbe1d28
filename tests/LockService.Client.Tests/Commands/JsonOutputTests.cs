using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Commands;

/// <summary>With <c>--json</c> programs can read whatever a command has to say.</summary>
[Collection(SharedService.Name)]
public sealed class JsonOutputTests(BrittleService service)
{
    [Theory]
    [InlineData("counter add told", "value")]
    [InlineData("semaphore resize told 3", "limit")]
    [InlineData("force-release told", "held")]
    [InlineData("depose told", "candidates")]
    [InlineData("queue pause told", "ready")]
    [InlineData("queue redrive told", "redriven")]
    [InlineData("config put told /etc/hostname", "version")]
    [InlineData("config restore told 1", "version")]
    [InlineData("open-barrier told", "participants")]
    [InlineData("rate-limit take told --limit 5", "remaining")]
    public async Task Every_command_answers_with_an_object(string command, string member)
    {
        // There is a queue then, and a key.
        await using LockServiceClient client = service.NewClient();
        await client.Queues.SetAsync("told", new());
        await client.Configuration.TryPutAsync("told", "1"u8.ToArray());

        (int exitCode, string output, string errors) = await Lockctl.RunAsync(service.Address, [.. command.Split(' '), "--json"]);

        Assert.True(exitCode == 0, errors);
        Assert.NotNull(JsonNode.Parse(output)![member]);
    }

    [Fact]
    public async Task A_refusal_is_an_object_at_the_end_of_the_errors()
    {
        (int exitCode, string output, string errors) = await Lockctl.RunAsync(
            service.Address,
            "semaphore",
            "resize",
            "told",
            "0",
            "--json"
        );

        Assert.Equal((125, ""), (exitCode, output));
        Assert.Equal(400, (int)JsonNode.Parse(errors.Split('\n')[^1])!["status"]!);
    }
}
