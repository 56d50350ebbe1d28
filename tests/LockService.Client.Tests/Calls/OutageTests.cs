using System.Net;
using LockService.Contracts;
using LockService.Contracts.Elections;
using LockService.Contracts.Locks;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;
using static LockService.Client.Tests.FakeService;

namespace LockService.Client.Tests.Calls;

/// <summary>Long waits and watchers during failures that outlast the retry timeout, which is 1 s here.</summary>
public sealed class OutageTests : IDisposable
{
    private static readonly TimeSpan s_outage = TimeSpan.FromSeconds(1.5);

    private readonly FakeService _service = new();
    private long? _firstRequestAt;

    public void Dispose() => _service.Dispose();

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(-1, 429)]
    [InlineData(300_000, 503)]
    public async Task Long_wait_for_a_lock_survives_the_outage_and_logs_it(int waitMs, int status)
    {
        var logger = new FakeLogger<LockServiceClient>();
        await using LockServiceClient client = _service.NewClient(logger: logger, retrySeconds: 1);
        FailAtFirst(status, () => Ok(new LeaseReply("a", "id", 1, LockMode.Exclusive, "me", 600_000, 0, default, default)));

        await using LockHandle held = await client.Locks.AcquireAsync("a", new LockOptions { Wait = TimeSpan.FromMilliseconds(waitMs) });

        Assert.True(held.IsHeld);
        Assert.Contains(logger.Collector.GetSnapshot(), line =>
            line.Message.EndsWith("Retrying until the wait ends.", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Unlimited_wait_outlasts_a_Retry_After_beyond_the_longest_request()
    {
        var logger = new FakeLogger<LockServiceClient>();
        await using LockServiceClient client = _service.NewClient(logger: logger, retrySeconds: 1);
        _service.Next = (_, _) => Task.FromResult(Error(HttpStatusCode.TooManyRequests, ErrorCodes.TooManyWaiters, 3_600_000));
        using var stop = new CancellationTokenSource();

        Task waiting = client.Elections.CampaignAsync("a", new CampaignOptions { Wait = Timeout.InfiniteTimeSpan }, stop.Token);
        await Eventually.TrueAsync("the client retries or gives up", () => logger.Collector.Count > 0 || waiting.IsCompleted);
        Assert.Single(_service.Addresses);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Limited_wait_fails_when_it_ends_during_the_outage()
    {
        await using LockServiceClient client = _service.NewClient(retrySeconds: 1);
        _service.Next = (_, _) => throw new HttpRequestException(HttpRequestError.ConnectionError);

        Task waiting = client.Locks.AcquireAsync("a", new LockOptions { Wait = s_outage });

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() => Eventually.CompletesAsync("it ends", waiting));
        Assert.Equal(LockServiceException.Unreachable, failure.Code);
    }

    [Fact]
    public async Task Unlimited_wait_for_a_leader_survives_the_outage_and_requests_that_time_out()
    {
        await using LockServiceClient client = _service.NewClient(retrySeconds: 1);
        int responses = 0;
        FailAtFirst(503, () => new() { Content = new StringContent(++responses == 1 ? "{}" : """{"leader":{"term":4}}""") });

        ElectionReply election = await client.Elections.WaitForLeaderAsync("a", after: 3, Timeout.InfiniteTimeSpan);

        Assert.Equal(4, election.Leader!.Term);
    }

    [Fact]
    public async Task Configuration_watcher_survives_the_outage()
    {
        await using LockServiceClient client = _service.NewClient(retrySeconds: 1);
        FailAtFirst(0, () => new() { Content = new StringContent("1"), Headers = { ETag = new("\"1\"") } });

        Assert.NotNull(await client.Configuration.WatchAsync("a").FirstAsync());
    }

    /// <param name="status">The status during the outage; 0 to refuse connections.</param>
    /// <param name="respond">Creates the responses after the outage.</param>
    private void FailAtFirst(int status, Func<HttpResponseMessage> respond) =>
        _service.Next = (_, _) =>
        {
            long now = TimeProvider.System.GetTimestamp();
            _firstRequestAt ??= now;
            if (TimeProvider.System.GetElapsedTime(_firstRequestAt.Value, now) > s_outage)
            {
                return Task.FromResult(respond());
            }

            return status == 0
                ? throw new HttpRequestException(HttpRequestError.ConnectionError)
                : Task.FromResult(Error((HttpStatusCode)status, "failure"));
        };
}
