using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using LockService.Contracts;
using LockService.Contracts.Elections;
using LockService.Contracts.Leases;
using LockService.Contracts.Locks;
using LockService.Testing;
using Xunit;
using static LockService.Client.Tests.FakeService;

namespace LockService.Client.Tests.Calls;

/// <summary>Retries, deadlines and failover, against a fake service.</summary>
public sealed class ServiceCallerTests : IDisposable
{
    private readonly FakeService _service = new();

    public void Dispose() => _service.Dispose();

    [Fact]
    public async Task Call_to_a_hung_service_fails_after_its_wait_and_retry_timeout()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 1);
        _service.Next = async (_, cancellationToken) =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
            throw new InvalidOperationException();
        };

        Task<ElectionReply> call = client.Elections.WaitForLeaderAsync("silent", after: 0, wait: TimeSpan.FromSeconds(2));

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() =>
            Eventually.CompletesAsync("the call ends", call)
        );
        Assert.Equal(LockServiceException.Unreachable, failure.Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retry_waits_for_Retry_After(bool asDate)
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        var times = new ConcurrentQueue<long>();
        _service.Next = (_, _) =>
        {
            times.Enqueue(TimeProvider.System.GetTimestamp());
            return Task.FromResult(
                times.Count > 1 ? Ok(new LockReply("busy", Held: false, null, [], [], 0)) : Unavailable(TimeSpan.FromSeconds(2), asDate)
            );
        };

        await client.Locks.GetAsync("busy");

        Assert.True(TimeProvider.System.GetElapsedTime(times.First(), times.Last()) >= TimeSpan.FromSeconds(1.9));
    }

    [Fact]
    public async Task Call_fails_immediately_if_Retry_After_is_past_its_deadline()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 3600);
        _service.Next = (_, _) => Task.FromResult(Unavailable(TimeSpan.FromHours(2), asDate: false));

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() =>
            Eventually.CompletesAsync("the call ends", client.Locks.GetAsync("busy"))
        );

        Assert.Equal((long)TimeSpan.FromHours(2).TotalMilliseconds, failure.Problem.RetryAfterMs!.Value);
        Assert.Single(_service.Addresses);
    }

    [Fact]
    public async Task Query_values_with_special_characters_are_escaped()
    {
        const string odd = "a#b?c&d=e/../%2F ü+";
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        _service.Next = (_, _) => Task.FromResult(Ok(new LockListReply([], _service.Addresses.Count == 1 ? odd : null)));

        Assert.Empty(await client.Locks.ListAsync(odd).ToListAsync());

        Assert.Equal(
            ["prefix,limit", "prefix,after,limit"],
            _service.Addresses.Select(address => string.Join(',', Query(address).Select(pair => pair.Name)))
        );
        Assert.All(_service.Addresses.SelectMany(Query).Where(pair => pair.Name != "limit"), pair => Assert.Equal(odd, pair.Value));
    }

    [Fact]
    public async Task Client_fails_over_immediately_and_stays_on_the_next_instance()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60, "http://other");
        _service.Next = (request, _) =>
            Task.FromResult(
                request.RequestUri!.Host == "service"
                    ? Unavailable(TimeSpan.FromHours(2), asDate: false)
                    : Ok(new LockReply("busy", Held: false, null, [], [], 0))
            );

        await client.Locks.GetAsync("busy");
        await client.Locks.GetAsync("busy");

        Assert.Equal(["service", "other", "other"], _service.Addresses.Select(address => address.Host));
    }

    [Fact]
    public async Task Renewal_fails_over_while_an_instance_hangs()
    {
        var ttl = TimeSpan.FromHours(1);
        await using var client = new FakeTimeClient(
            new LockServiceOptions
            {
                Url = new Uri("http://service"),
                OtherUrls = [new Uri("http://other")],
                Handler = _service,
            }
        );
        _service.Next = async (request, cancellationToken) =>
            request.RequestUri!.AbsolutePath switch
            {
                "/v1/locks/held/acquire" => Ok(new LeaseReply("held", "id", 1, LockMode.Exclusive, "me", 3_600_000, 0, default, default)),
                "/v1/leases/renew" when request.RequestUri.Host == "other" => Ok(new RenewLeasesReply([new("id", 3_600_000, default)], [])),
                "/v1/leases/release" => Ok(new ReleaseLeasesReply(1, [])),
                _ => await HangAsync(cancellationToken),
            };
        await using LockHandle held = await client.Locks.AcquireAsync("held", new LockOptions { Ttl = ttl });

        // The renewal is due after a third of the TTL, and its resend a twelfth later.
        client.Clock.Advance(ttl * 0.35);
        await Eventually.TrueAsync("the first renewal hangs", () => RenewedAt().Any());
        client.Clock.Advance(ttl * 0.1);

        await Eventually.TrueAsync("the lease is renewed", () => held.Remaining > ttl * 0.9);
        Assert.Equal(["service", "other"], RenewedAt());
        Assert.True(held.IsHeld);

        IEnumerable<string> RenewedAt() =>
            _service.Addresses.Where(address => address.AbsolutePath == "/v1/leases/renew").Select(address => address.Host);
    }

    [Fact]
    public async Task Lease_that_is_expired_on_arrival_is_released_before_the_next_attempt()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        _service.Next = (request, _) =>
            Task.FromResult(
                request.RequestUri!.AbsolutePath == "/v1/leases/release"
                    ? Ok(new ReleaseLeasesReply(1, []))
                    : Ok(
                        new LeaseReply(
                            "slow",
                            "id",
                            1,
                            LockMode.Exclusive,
                            "me",
                            _service.Addresses.Count == 1 ? 1 : 30_000,
                            0,
                            default,
                            default
                        )
                    )
            );

        await using LockHandle held = await client.Locks.AcquireAsync("slow");

        Assert.Equal(
            ["/v1/locks/slow/acquire", "/v1/leases/release", "/v1/locks/slow/acquire"],
            _service.Addresses.Select(address => address.AbsolutePath).Where(path => path != "/v1/leases/revoked")
        );
    }

    [Theory]
    [InlineData(HttpRequestError.ConnectionError, ErrorCodes.StoreUnavailable)]
    [InlineData(HttpRequestError.ResponseEnded, ErrorCodes.OutcomeUnknown)]
    public async Task Outcome_is_unknown_only_if_an_attempt_was_sent_without_a_response(HttpRequestError first, string code)
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        _service.Next = (_, _) =>
            _service.Addresses.Count == 1
                ? throw new HttpRequestException(first)
                : Task.FromResult(Unavailable(TimeSpan.FromHours(2), asDate: false));

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() => client.Counters.IncrementAsync("count"));

        Assert.Equal(code, failure.Code);
    }

    [Fact]
    public async Task Delimiter_is_sent_with_every_page()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        _service.Next = (_, _) =>
            Task.FromResult(Ok(new LockListReply([], _service.Addresses.Count == 1 ? "1/" : null, [$"{_service.Addresses.Count}/"])));

        Assert.Equal(["1/", "2/"], await client.Locks.ListAsync().OneLevelAsync().Select(entry => entry.Prefix).ToListAsync());

        Assert.All(_service.Addresses, address => Assert.Contains(("delimiter", "/"), Query(address)));
    }

    [Fact]
    public async Task A_list_for_tests_needs_no_service()
    {
        var list = new ResourceList<string>(["a"], ["b/"]);

        Assert.Equal(["a"], await list.ToListAsync());
        Assert.Equal(["b/", "a"], await list.OneLevelAsync().Select(entry => entry.Prefix ?? entry.Item).ToListAsync());
    }

    private static IEnumerable<(string Name, string Value)> Query(Uri address) =>
        address.Query[1..].Split('&').Select(pair => pair.Split('=')).Select(pair => (pair[0], Uri.UnescapeDataString(pair[1])));

    private static HttpResponseMessage Unavailable(TimeSpan retryAfter, bool asDate)
    {
        // The server's clock is decades away from the client's.
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddYears(70);
        HttpResponseMessage result = Error(HttpStatusCode.ServiceUnavailable, ErrorCodes.StoreUnavailable);
        result.Headers.Date = now;
        result.Headers.RetryAfter = asDate ? new RetryConditionHeaderValue(now + retryAfter) : new RetryConditionHeaderValue(retryAfter);
        return result;
    }

    private LockServiceClient NewClient(int retryTimeout, params string[] others) =>
        new(
            new LockServiceOptions
            {
                Url = new Uri("http://service"),
                OtherUrls = [.. others.Select(url => new Uri(url))],
                Handler = _service,
                RetryTimeout = TimeSpan.FromSeconds(retryTimeout),
            }
        );
}
