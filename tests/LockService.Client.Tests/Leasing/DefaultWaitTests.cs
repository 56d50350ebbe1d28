using System.Net;
using LockService.Client.Adapters;
using LockService.Contracts;
using Xunit;

namespace LockService.Client.Tests.Leasing;

/// <summary>Calls without a wait: how long they wait, and the warning after 10 s.</summary>
public sealed class DefaultWaitTests
{
    [Fact]
    public async Task Plain_forms_wait_without_a_limit_unlike_try_forms_and_previews()
    {
        string prefer = "";
        using var service = new FakeService();
        service.Next = (request, _) =>
        {
            prefer = request.Headers.GetValues("Prefer").Single();
            return Task.FromResult(FakeService.Error(HttpStatusCode.Forbidden, ErrorCodes.Forbidden));
        };
        await using LockServiceClient client = service.NewClient();

        await AssertWaitAsync(600, client.Locks.AcquireAsync("a"));
        await AssertWaitAsync(600, client.Locks.WithLockAsync("a", (_, _) => Task.CompletedTask));
        await AssertWaitAsync(600, client.Semaphores.AcquireAsync("a", new() { Limit = 1 }));
        await AssertWaitAsync(600, client.Elections.CampaignAsync("a"));
        await AssertWaitAsync(0, client.Locks.TryAcquireAsync("a"));
        await AssertWaitAsync(0, client.Semaphores.TryAcquireAsync("a", new() { Limit = 1 }));
        await AssertWaitAsync(0, client.Elections.TryCampaignAsync("a"));
        await AssertWaitAsync(0, client.Groups.JoinAsync("a", "member"));

        async Task AssertWaitAsync(int seconds, Task call)
        {
            await Assert.ThrowsAsync<LockServiceException>(() => call);
            Assert.Equal($"heartbeat, wait={seconds}", prefer);
        }
    }

    [Fact]
    public async Task Only_an_acquire_without_a_wait_warns_once_after_10s_and_at_most_once_a_minute()
    {
        var rejection = new TaskCompletionSource();
        using var service = new FakeService();
        service.Next = async (request, _) =>
        {
            if (!request.RequestUri!.AbsolutePath.Contains("finished", StringComparison.Ordinal))
            {
                await rejection.Task;
            }

            return FakeService.Error(HttpStatusCode.Forbidden, ErrorCodes.Forbidden);
        };
        var client = new FakeTimeClient(new LockServiceOptions { Handler = service });
        await Assert.ThrowsAsync<LockServiceException>(() => client.Locks.AcquireAsync("finished"));

        Advance(10, client.Locks.AcquireAsync("explicit", new() { Wait = Timeout.InfiniteTimeSpan }));
        Advance(10, client.Locks.TryAcquireAsync("try"));
        Advance(10, client.Elections.CampaignAsync("campaign"));
        Advance(59, client.Locks.AcquireAsync("orders/17"));
        Advance(1, client.Locks.AcquireAsync("within the minute"));
        Advance(60, client.Semaphores.AcquireAsync("permits"));
        Advance(120, new ServiceLock(client.Locks, "adapter", TimeSpan.FromSeconds(30)).AcquireAsync().AsTask());
        Advance(9, client.Locks.AcquireAsync("brief"));
        rejection.SetResult();
        await client.DisposeAsync();

        Assert.Equal(
            [
                "Still waiting for lock 'adapter' after 10 s. Pass a Wait to set a limit.",
                "Still waiting for lock 'orders/17' after 10 s. Pass a Wait to set a limit.",
                "Still waiting for semaphore 'permits' after 10 s. Pass a Wait to set a limit.",
            ],
            client.Logger.Collector.GetSnapshot().Where(entry => entry.Id.Name == "StillWaiting").Select(entry => entry.Message).Order()
        );

        void Advance(int seconds, Task pending)
        {
            for (int i = 0; i < seconds; i++)
            {
                client.Clock.Advance(TimeSpan.FromSeconds(1));
            }

            Assert.False(pending.IsCompleted);
        }
    }
}
