using System.Net;
using System.Threading.RateLimiting;
using LockService.Contracts;
using LockService.Contracts.Preview.RateLimits;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The limiter's own behaviour. <see cref="DocumentTests"/> runs it in ASP.NET Core's middleware.</summary>
public sealed class DistributedRateLimiterTests(ServiceFixture service) : IClassFixture<ServiceFixture>
{
    private static readonly DistributedRateLimiterOptions s_options = new()
    {
        PermitLimit = 3,
        Window = TimeSpan.FromHours(1),
        Timeout = TimeSpan.FromMinutes(1),
    };

    [Fact]
    public async Task Limiters_with_one_name_share_their_permits()
    {
        await using LockServiceClient client = service.NewClient();
        await using var one = new DistributedRateLimiter(client.RateLimits, "limiter-shared", s_options);
        await using var two = new DistributedRateLimiter(client.RateLimits, "limiter-shared", s_options);

        Assert.False(one.AttemptAcquire().IsAcquired);
        Assert.True((await one.AcquireAsync(2)).IsAcquired);
        Assert.True((await two.AcquireAsync(0)).IsAcquired);
        RateLimitLease rejected = await two.AcquireAsync(2);
        Assert.True((await two.AcquireAsync()).IsAcquired);
        Assert.False((await two.AcquireAsync(0)).IsAcquired);

        Assert.False(rejected.IsAcquired);
        Assert.True(rejected.TryGetMetadata(MetadataName.RetryAfter, out TimeSpan retryAfter));
        Assert.InRange(retryAfter.TotalMinutes, 50, 62);
        Assert.True(two.GetStatistics() is { CurrentAvailablePermits: 0, TotalSuccessfulLeases: 2, TotalFailedLeases: 2 });
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await one.AcquireAsync(4));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task During_an_outage_the_option_decides_and_only_one_request_at_a_time_waits(bool allows)
    {
        using var down = new FakeService
        {
            Next = (_, _) => Task.FromResult(FakeService.Error(HttpStatusCode.ServiceUnavailable, "down", 600_000)),
        };
        await using LockServiceClient client = down.NewClient();
        await using var limiter = new DistributedRateLimiter(client.RateLimits, "a", s_options with { AllowWhenUnavailable = allows });
        Assert.Equal(allows, (await limiter.AcquireAsync()).IsAcquired);

        var response = new TaskCompletionSource<HttpResponseMessage>();
        down.Next = (_, _) => response.Task;
        ValueTask<RateLimitLease> probe = limiter.AcquireAsync();
        Assert.Equal(allows, (await limiter.AcquireAsync()).IsAcquired);
        Assert.Null(limiter.IdleDuration);
        response.SetResult(FakeService.Ok(new TakeRateLimitReply("a", Allowed: true, 2, 0, 1)));

        Assert.True((await probe).IsAcquired);
        Assert.Equal(2, down.Addresses.Count);
        Assert.NotNull(limiter.IdleDuration);
    }

    [Fact]
    public async Task Service_that_does_not_respond_counts_as_unavailable_after_the_timeout()
    {
        using var hung = new FakeService { Next = (_, cancellationToken) => FakeService.HangAsync(cancellationToken) };
        await using var client = new LockServiceClient(new LockServiceOptions { Handler = hung });
        await using var limiter = new DistributedRateLimiter(
            client.RateLimits,
            "a",
            s_options with
            {
                Timeout = TimeSpan.FromMilliseconds(50),
            }
        );

        // On a loaded machine, the timeout can expire before the request is sent. Such a call does not test a service that hangs.
        await Eventually.TrueAsync("a request reaches the service", async () =>
        {
            Assert.True((await limiter.AcquireAsync()).TryGetMetadata(MetadataName.ReasonPhrase, out _));
            return !hung.Addresses.IsEmpty;
        });
        Assert.Single(hung.Addresses);
    }

    [Fact]
    public async Task All_limiters_of_a_client_log_one_warning_for_each_outage()
    {
        var logger = new FakeLogger<LockServiceClient>();
        using var slow = new FakeService();
        await using LockServiceClient client = slow.NewClient(logger: logger);

        for (int outage = 1; outage <= 2; outage++)
        {
            slow.Next = (_, cancellationToken) => FakeService.HangAsync(cancellationToken);
            await Task.WhenAll(Enumerable.Range(0, 110).Select(user => IsAllowedAsync(user, TimeSpan.FromMilliseconds(50))));
            Assert.False(await IsAllowedAsync(0, TimeSpan.FromMilliseconds(50)));
            slow.Next = (_, _) => Task.FromResult(FakeService.Ok(new TakeRateLimitReply("a", Allowed: true, 2, 0, 1)));
            Assert.True(await IsAllowedAsync(0, s_options.Timeout));

            Assert.Equal(outage, logger.Collector.Count);
        }

        Assert.StartsWith("The rate limiter rejects all requests", logger.LatestRecord.Message, StringComparison.Ordinal);

        async Task<bool> IsAllowedAsync(int user, TimeSpan timeout)
        {
            await using var limiter = new DistributedRateLimiter(client.RateLimits, $"user-{user}", s_options with { Timeout = timeout });
            return (await limiter.AcquireAsync()).IsAcquired;
        }
    }

    [Fact]
    public async Task Outage_rejects_by_default()
    {
        using var down = new FakeService
        {
            Next = (_, _) => Task.FromResult(FakeService.Error(HttpStatusCode.ServiceUnavailable, "down", 600_000)),
        };
        await using LockServiceClient client = down.NewClient();
        await using var limiter = new DistributedRateLimiter(client.RateLimits, "a", s_options);

        Assert.False((await limiter.AcquireAsync()).IsAcquired);
    }

    [Fact]
    public async Task Missing_permission_is_not_mistaken_for_an_outage()
    {
        using var strict = new FakeService
        {
            Next = (_, _) => Task.FromResult(FakeService.Error(HttpStatusCode.Unauthorized, ErrorCodes.Unauthenticated)),
        };
        await using LockServiceClient client = strict.NewClient();
        await using var limiter = new DistributedRateLimiter(client.RateLimits, "a", s_options);

        await Assert.ThrowsAsync<LockServiceException>(async () => await limiter.AcquireAsync());
    }
}
