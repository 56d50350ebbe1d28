using System.Text;
using System.Text.Json.Nodes;
using LockService.Recipes.Queues.Storage;
using LockService.Simulation.Scenarios;
using LockService.Store;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Storage;

/// <summary>Tests that a <see cref="TailRecord"/> or <see cref="DeliveryRecord"/> without a field that every writer stores is unreadable.</summary>
public sealed class DamagedRecordTests
{
    private const string Tail =
        """{"next":[1,0,0,0,0,0,0,0,0,0],"settings":{"maxLength":1,"maxDeliveries":0,"backoff":"00:00:00","maxBackoff":"00:00:00","deduplicationWindow":"00:05:00"}}""";

    [Theory]
    [InlineData("next")]
    [InlineData("settings")]
    [InlineData("maxLength")]
    [InlineData("maxDeliveries")]
    [InlineData("backoff")]
    [InlineData("maxBackoff")]
    [InlineData("deduplicationWindow")]
    public void Tail_without_a_field_that_is_always_written_is_unreadable(string field)
    {
        JsonObject tail = JsonNode.Parse(Tail)!.AsObject();
        Assert.True(tail.Remove(field) || tail["settings"]!.AsObject().Remove(field));

        Assert.Null(TailRecord.TryParse(Encoding.UTF8.GetBytes(tail.ToJsonString())));
    }

    [Fact]
    public void Records_without_any_optional_field_are_read_and_written_unchanged()
    {
        Assert.Equal(Tail, Encoding.UTF8.GetString(TailRecord.Parse(Encoding.UTF8.GetBytes(Tail)).ToBytes()));
        byte[] returned = """{"state":"Returned","secret":""}"""u8.ToArray();
        Assert.Equal(returned, DeliveryRecord.Parse(returned)!.ToBytes());
    }

    [Fact]
    public Task Empty_object_as_a_tail_or_a_delivery_fails_the_requests_that_need_it() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance writer = cluster.StartWithoutSweeps();
            await using CoordinationInstance reader = cluster.StartWithoutSweeps();
            string id = (await PutAsync(writer.Queues, Message(1)))[0];
            string[] lease = await LeaseAsync(writer.Queues);
            QueueTree tree = await TreeAsync(cluster);

            await cluster.Observer.SetDataAsync(tree.Delivery(DeliveryId.Parse(lease[0])!.Value.Message), "{}"u8.ToArray(), -1);
            await Assert.ThrowsAsync<UnreadableDataException>(() => reader.Queues.Messages.FindAsync("q", id, default));
            await Assert.ThrowsAsync<UnreadableDataException>(() => reader.Queues.AckAsync("q", lease, default));

            await cluster.Observer.SetDataAsync(tree.Tail, "{}"u8.ToArray(), -1);
            await Assert.ThrowsAsync<UnreadableDataException>(() => reader.Queues.GetAsync("q", default));
            await Assert.ThrowsAsync<UnreadableDataException>(() => PutAsync(reader.Queues, Message(2)));
        });
}
