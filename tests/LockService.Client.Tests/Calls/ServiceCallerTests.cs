using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using LockService.Contracts;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>How long calls are tried, and what is sent, with a service that answers as the test wants.</summary>
public sealed class ServiceCallerTests : IDisposable
{
    private readonly Answers _answers = new();

    public void Dispose() => _answers.Dispose();

    [Fact]
    public async Task A_call_ends_although_it_may_wait_longer_than_the_client_is_patient_and_the_service_is_silent()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 1);
        _answers.Next = async (_, cancellation) =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellation);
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
    public async Task A_call_comes_again_when_it_is_told_to(bool asDate)
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        var times = new ConcurrentQueue<long>();
        _answers.Next = (_, _) =>
        {
            times.Enqueue(TimeProvider.System.GetTimestamp());
            return Task.FromResult(
                times.Count > 1 ? Ok(new LockReply("busy", Held: false, null, [], [], 0)) : Away(TimeSpan.FromSeconds(2), asDate)
            );
        };

        await client.Locks.GetAsync("busy");

        Assert.True(TimeProvider.System.GetElapsedTime(times.First(), times.Last()) >= TimeSpan.FromSeconds(1.9));
    }

    [Fact]
    public async Task A_call_ends_at_once_when_it_may_only_come_again_after_its_deadline()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 3600);
        _answers.Next = (_, _) => Task.FromResult(Away(TimeSpan.FromHours(2), asDate: false));

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() =>
            Eventually.CompletesAsync("the call ends", client.Locks.GetAsync("busy"))
        );

        Assert.Equal((long)TimeSpan.FromHours(2).TotalMilliseconds, failure.Problem.RetryAfterMs!.Value);
        Assert.Single(_answers.Addresses);
    }

    [Fact]
    public async Task What_callers_choose_arrives_as_it_is_whatever_characters_it_has()
    {
        const string odd = "a#b?c&d=e/../%2F ü+";
        await using LockServiceClient client = NewClient(retryTimeout: 1);
        _answers.Next = (_, _) => Task.FromResult(Ok(new LockListReply([], _answers.Addresses.Count == 1 ? odd : null)));

        Assert.Empty(await client.Locks.ListAsync(odd).ToListAsync());

        Assert.Equal(
            ["prefix,limit", "prefix,after,limit"],
            _answers.Addresses.Select(one => string.Join(',', Query(one).Select(pair => pair.Name)))
        );
        Assert.All(_answers.Addresses.SelectMany(Query).Where(pair => pair.Name != "limit"), pair => Assert.Equal(odd, pair.Value));
    }

    [Fact]
    public async Task When_an_instance_goes_the_next_one_is_asked_at_once_and_from_then_on()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60, "http://other");
        _answers.Next = (request, _) =>
            Task.FromResult(
                request.RequestUri!.Host == "service"
                    ? Away(TimeSpan.FromHours(2), asDate: false)
                    : Ok(new LockReply("busy", Held: false, null, [], [], 0))
            );

        await client.Locks.GetAsync("busy");
        await client.Locks.GetAsync("busy");

        Assert.Equal(["service", "other", "other"], _answers.Addresses.Select(one => one.Host));
    }

    [Fact]
    public async Task A_lease_is_renewed_at_another_instance_while_one_is_silent()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 1, "http://other");
        _answers.Next = async (request, cancellation) =>
        {
            switch (request.RequestUri!.AbsolutePath)
            {
                case "/v1/locks/held/acquire":
                    return Ok(new LeaseReply("held", "id", 1, LockMode.Exclusive, "me", 3_000, 0, default, default));
                case "/v1/leases/renew" when request.RequestUri.Host == "other":
                    return Ok(new RenewLeasesReply([new("id", 3_000, default)], []));
                default:
                    await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellation);
                    throw new InvalidOperationException();
            }
        };

        await using LockHandle held = await client.Locks.AcquireAsync("held", new LockOptions { Ttl = TimeSpan.FromSeconds(3) });

        await Eventually.TrueAsync("it is renewed there", () =>
            _answers.Addresses.Any(one => one is { Host: "other", AbsolutePath: "/v1/leases/renew" })
        );
        Assert.True(held.IsHeld);
    }

    [Fact]
    public async Task A_lease_that_is_over_when_its_answer_comes_is_not_in_the_way_of_the_next_one()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        _answers.Next = (request, _) =>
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
                            _answers.Addresses.Count == 1 ? 1 : 30_000,
                            0,
                            default,
                            default
                        )
                    )
            );

        await using LockHandle held = await client.Locks.AcquireAsync("slow");

        Assert.Equal(
            ["/v1/locks/slow/acquire", "/v1/leases/release", "/v1/locks/slow/acquire"],
            _answers.Addresses.Select(one => one.AbsolutePath)
        );
    }

    [Theory]
    [InlineData(HttpRequestError.ConnectionError, "http-503")]
    [InlineData(HttpRequestError.ResponseEnded, ErrorCodes.OutcomeUnknown)]
    public async Task A_change_may_have_been_made_if_a_request_was_sent_and_not_answered(HttpRequestError first, string code)
    {
        await using LockServiceClient client = NewClient(retryTimeout: 60);
        _answers.Next = (_, _) =>
            _answers.Addresses.Count == 1
                ? throw new HttpRequestException(first)
                : Task.FromResult(Away(TimeSpan.FromHours(2), asDate: false));

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() => client.Counters.IncrementAsync("count"));

        Assert.Equal(code, failure.Code);
    }

    [Fact]
    public async Task One_level_is_asked_for_on_each_page()
    {
        await using LockServiceClient client = NewClient(retryTimeout: 1);
        _answers.Next = (_, _) =>
            Task.FromResult(Ok(new LockListReply([], _answers.Addresses.Count == 1 ? "1/" : null, [$"{_answers.Addresses.Count}/"])));

        Assert.Equal(["1/", "2/"], await client.Locks.ListAsync().OneLevelAsync().Select(one => one.Prefix).ToListAsync());

        Assert.All(_answers.Addresses, one => Assert.Contains(("delimiter", "/"), Query(one)));
    }

    [Fact]
    public async Task A_list_for_tests_needs_no_service()
    {
        var list = new ResourceList<string>(["a"], ["b/"]);

        Assert.Equal(["a"], await list.ToListAsync());
        Assert.Equal(["b/", "a"], await list.OneLevelAsync().Select(one => one.Prefix ?? one.Item).ToListAsync());
    }

    private static IEnumerable<(string Name, string Value)> Query(Uri address) =>
        address.Query[1..].Split('&').Select(pair => pair.Split('=')).Select(pair => (pair[0], Uri.UnescapeDataString(pair[1])));

    private static HttpResponseMessage Ok<T>(T body) => new() { Content = JsonContent.Create(body, ContractJson.Of<T>()) };

    private static HttpResponseMessage Away(TimeSpan retryAfter, bool asDate)
    {
        // Whole seconds, as headers have them; the sender's clock is far from ours.
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddYears(70);
        var answer = new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
        answer.Headers.Date = now;
        answer.Headers.RetryAfter = asDate ? new RetryConditionHeaderValue(now + retryAfter) : new RetryConditionHeaderValue(retryAfter);
        return answer;
    }

    private LockServiceClient NewClient(int retryTimeout, params string[] others) =>
        new(
            new LockServiceOptions
            {
                Url = new Uri("http://service"),
                OtherUrls = [.. others.Select(one => new Uri(one))],
                Handler = _answers,
                RetryTimeout = TimeSpan.FromSeconds(retryTimeout),
                SharesConnection = false,
            }
        );

    private sealed class Answers : HttpMessageHandler
    {
        internal Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> Next { get; set; } = null!;

        internal ConcurrentQueue<Uri> Addresses { get; } = new();

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Addresses.Enqueue(request.RequestUri!);
            return Next(request, cancellationToken);
        }
    }
}
