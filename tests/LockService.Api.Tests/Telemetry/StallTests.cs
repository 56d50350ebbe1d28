using System.Text.Json;
using LockService.Api.Queues;
using LockService.Recipes;
using LockService.Recipes.Leases.Deadlocks;
using LockService.Recipes.Queues;
using LockService.Store.Sessions;
using LockService.ZooKeeper;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>How the API reports the times without progress. The tests of the recipes measure them, in virtual time.</summary>
public sealed class StallTests(KeyedService service) : IClassFixture<KeyedService>
{
    [Theory]
    [InlineData(1, null)]
    [InlineData(3, 180_000L)]
    public void Time_without_an_acknowledgement_is_reported_from_two_minutes(int minutes, long? stalledMs)
    {
        var queue = new QueueState("q", new QueueSettings()) { WithoutProgress = TimeSpan.FromMinutes(minutes) };

        Assert.Equal(stalledMs, queue.ToReply().StalledMs);
    }

    [Fact]
    public async Task Blocking_holder_is_reported_from_two_minutes_and_only_to_readers_of_its_lock()
    {
        Caller holder = await service.AddAsync("holder", "use locks/*");
        List<BlockedPeriod> periods = [];
        foreach ((string name, int minutes) in new[] { ("open-brief", 1), ("open-long", 3), ("secret", 3) })
        {
            Response grant = (await holder.PostAsync($"/v1/locks/{name}/acquire", """{"owner":"a","ttlMs":600000}""")).Expect(200);
            long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            periods.Add(new("locks", name, now, now + (minutes * 60_000)) { Token = grant.Number("fencingToken") });
        }

        CoordinationInstance instance = ((InProcessService)service.Instance).Services.GetRequiredService<CoordinationInstance>();
        ZooKeeperClient store = await instance.Get<SessionManager>().WaitForClientAsync(default);
        await store.CreateAsync("/lockservice/blocking", JsonSerializer.SerializeToUtf8Bytes(periods, JsonSerializerOptions.Web));
        Caller reader = await service.AddAsync("reader", "read locks/open-*");

        Response waits = (await reader.GetAsync("/v1/waits")).Expect(200);

        Assert.Equal("""[{"kind":"locks","name":"open-long","owner":"a","blockingMs":180000}]""", waits.Json["blocking"]!.ToJsonString());
    }
}
