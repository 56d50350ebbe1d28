using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using LockService.Api.Http;
using LockService.Api.Limits;
using LockService.Api.Problems;
using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Store;
using LockService.Store.Requests;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;

namespace LockService.Api.Tests.Limits;

/// <summary>
/// One principal reaches each <see cref="AdmissionLimit"/> in turn, and another must still renew and release its lease. Where a limit is
/// too high to reach with requests, the test takes the first principal's slots itself.
/// </summary>
public sealed class AdmissionLimitTests : IAsyncDisposable
{
    private const string Flooder = "flooder";
    private const string Quota = "quota-exceeded";
    private const string Wait = """{"waitMs":600000}""";
    private const string LongPoll = "/v1/counters/c?atLeast=5&waitMs=600000";
    private const string Invented = """{"leaseIds":["l0000000000000000000000.a"]}""";

    private readonly string _keyFile = Path.GetTempFileName();
    private readonly TestKey _flooderKey = TestKey.New();
    private readonly TestKey _holderKey = TestKey.New();
    private readonly List<IDisposable> _held = [];
    private InProcessService? _service;

    public static TheoryData<AdmissionLimit> Limits => [.. Enum.GetValues<AdmissionLimit>()];

    private InProcessService Service => _service!;

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task Limit_that_one_principal_has_reached_is_named_and_lets_another_renew_and_release(AdmissionLimit limit)
    {
        Case filling = CaseOf(limit);
        await StartAsync(filling.Settings);
        Response grant = await Connect(_holderKey).PostAsync("/v1/locks/held/acquire", """{"ttlMs":600000}""");
        string lease = $$"""{"leaseId":"{{grant.Expect(200).Text("leaseId")}}"}""";

        Response rejection = await Eventually.CompletesAsync("the limit rejects a request", filling.Fill(Connect(_flooderKey)));

        string label = Rejection.LabelOf(limit);
        Assert.EndsWith(
            $" Limit: {label}.",
            rejection.ExpectProblem(filling.Status, filling.Code).Text("detail"),
            StringComparison.Ordinal
        );
        Assert.True(rejection.Headers.ContainsKey("Retry-After"));
        Assert.Equal([label], LimitsWithRejections());
        (await Connect(_holderKey).PostAsync("/v1/locks/held/renew", lease)).Expect(200);
        (await Connect(_holderKey).PostAsync("/v1/locks/held/release", lease)).Expect(204);
    }

    [Fact]
    public async Task Manual_says_what_to_do_about_each_limit()
    {
        string manual = await File.ReadAllTextAsync(Repository.File("docs/reference/limits.md"));

        Assert.All(Enum.GetValues<AdmissionLimit>(), limit =>
            Assert.Contains($"`{Rejection.LabelOf(limit)}`", manual, StringComparison.Ordinal)
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IDisposable held in _held)
        {
            held.Dispose();
        }

        if (_service is not null)
        {
            await _service.DisposeAsync();
        }

        File.Delete(_keyFile);
    }

    private Case CaseOf(AdmissionLimit limit) =>
        limit switch
        {
            AdmissionLimit.RequestRate => new(["RequestsPerSecond=1"], flooder => RepeatAsync(() => flooder.GetAsync("/v1/status"))),
            AdmissionLimit.HolderRequestRate => new(["RequestsPerSecond=1"], flooder =>
                RepeatAsync(() => flooder.PostAsync("/v1/leases/renew", Invented))
            ),
            AdmissionLimit.UnreadResponses => new(["MaxUnreadMegabytes=8"], flooder =>
                LeaveUnread(Get<ResponseWriter>().Responses, flooder).PostAsync("/v1/queues/q/dequeue")
            ),
            AdmissionLimit.ClientConnections => new(["MaxConnections=6"], _ =>
                RepeatAsync(() => Connect(_flooderKey).GetAsync("/v1/status"))
            ),
            AdmissionLimit.Connections => new(["MaxConnections=4", "PrincipalSharePercent=100"], _ =>
                RepeatAsync(() => Connect(_flooderKey).GetAsync("/v1/status"))
            ),
            AdmissionLimit.ClientWaiters => new(["MaxWaiters=2"], flooder =>
                FirstOfAsync(2, () => flooder.PostAsync("/v1/locks/held/acquire", Wait))
            ),
            AdmissionLimit.ClientStreams => new(["MaxWaiters=2"], flooder => FirstOfAsync(2, () => flooder.GetAsync(LongPoll))),
            AdmissionLimit.Http2Bodies => new([], _ => SendUnfinishedBodyAsync()),
            AdmissionLimit.LargeBodies => new([], flooder =>
                EnqueueAsync(Occupy(Get<RequestBodyLimiter>().Large, flooder), bytes: 250_000)
            ),
            AdmissionLimit.HolderRequests => new(
                [],
                flooder => Occupy(Get<RequestBytesLimiter>().Holders, flooder).PostAsync("/v1/leases/renew", Invented),
                "store-unavailable",
                503
            ),
            AdmissionLimit.AckRequests => new(
                [],
                flooder => Occupy(Get<RequestBytesLimiter>().Acks, flooder).PostAsync("/v1/queues/q/ack", Invented),
                "store-unavailable",
                503
            ),
            AdmissionLimit.UnparsedRequests => new(
                [],
                flooder => EnqueueAsync(Occupy(Get<RequestBytesLimiter>().Unparsed, flooder), bytes: 1),
                "overloaded"
            ),
            AdmissionLimit.NewWork => new(
                [],
                flooder => Occupy(Get<LoadSheddingFilter>().Limiter, flooder).GetAsync("/v1/locks/held"),
                "overloaded"
            ),
            AdmissionLimit.LargeLists => new([], flooder =>
                Occupy(Get<UnreadResponseLimiter>().ListSlots, flooder).GetAsync("/v1/locks?limit=1000")
            ),
            AdmissionLimit.UnreadEvents => new(["MaxUnreadMegabytes=8"], flooder =>
                LeaveUnread(Get<ResponseWriter>().Watchers, flooder).GetAsync("/v1/locks/held/events")
            ),
            AdmissionLimit.Waiters => new(
                ["MaxWaiters=1", "PrincipalSharePercent=100"],
                flooder => FirstOfAsync(2, () => flooder.PostAsync("/v1/locks/held/acquire", Wait)),
                "too-many-waiters"
            ),
            AdmissionLimit.Streams => new(
                ["MaxWaiters=1", "PrincipalSharePercent=100"],
                flooder => FirstOfAsync(2, () => flooder.GetAsync(LongPoll)),
                "too-many-waiters"
            ),
            AdmissionLimit.ResourceWaiters => new(["DataMegabytesPerSecond=1000"], FillQueueOfWaitersAsync, "too-many-waiters"),
            AdmissionLimit.Storage => new(["EmbeddedMaxMegabytes=1"], flooder => RepeatAsync(() => EnqueueAsync(flooder, bytes: 50_000))),
            AdmissionLimit.DataRate => new(["DataMegabytesPerSecond=1"], flooder =>
                RepeatAsync(() => EnqueueAsync(flooder, bytes: 250_000))
            ),
            _ => throw new InvalidOperationException($"Add a case that reaches the limit {limit}."),
        };

    private async Task StartAsync(string[] settings)
    {
        var principals = new[] { (Name: Flooder, Key: _flooderKey), (Name: "holder", Key: _holderKey) }.Select(principal => new
        {
            name = principal.Name,
            permissions = (string[])["admin *"],
            keys = (object[])[principal.Key.Entry],
        });
        await File.WriteAllTextAsync(_keyFile, JsonSerializer.Serialize(new { principals }));
        string[] arguments = [InProcessService.WithHttp2, .. TestSettings.Arguments([$"KeyFile={_keyFile}", .. settings])];
        _service = await InProcessService.StartOnAsync("", arguments, secure: null, RejectWithoutWaiting);
        await _service.ReadyAsync();
    }

    private static void RejectWithoutWaiting(IServiceCollection services) =>
        services
            .AddSingleton(new RequestBytesLimiter(TimeSpan.Zero))
            .AddSingleton(new RequestBodyLimiter(TimeProvider.System) { QueueTime = TimeSpan.Zero })
            .AddSingleton(provider => new UnreadResponseLimiter(provider.GetRequiredService<ResponseWriter>())
            {
                QueueTime = TimeSpan.Zero,
            })
            .AddSingleton(provider => new LoadSheddingFilter(
                provider.GetRequiredService<CoordinationInstance>(),
                TimeSpan.Zero,
                TimeSpan.Zero
            ));

    private T Get<T>()
        where T : notnull => Service.Services.GetRequiredService<T>();

    private T Hold<T>(T resource)
        where T : IDisposable
    {
        _held.Add(resource);
        return resource;
    }

    /// <summary>Returns a client with connections of its own.</summary>
    private Caller Connect(TestKey key) => new(Hold(new HttpClient { BaseAddress = Service.Address }), key.Header);

    /// <summary>Takes the flooder's whole share, and returns the flooder.</summary>
    private Caller Occupy(FairLimiter limiter, Caller flooder)
    {
        Assert.True(Hold(limiter.Request(Flooder, weight: int.MaxValue)).IsHeld);
        return flooder;
    }

    /// <summary>Counts a response as unread that fills the flooder's share, and returns the flooder.</summary>
    private Caller LeaveUnread(UnreadBudget budget, Caller flooder)
    {
        Hold(budget.Add(new byte[budget.MaxBytes / 2], Flooder, Hold(new CancellationTokenSource())));
        return flooder;
    }

    private async Task<Response> SendUnfinishedBodyAsync()
    {
        Hold(Get<RequestBodyLimiter>().Http2.Request(Flooder, weight: int.MaxValue));
        Service.Http2.DefaultRequestHeaders.Authorization = AuthenticationHeaderValue.Parse(_flooderKey.Header.Value);
        using var body = new UnfinishedContent(bytes: 10);
        using HttpResponseMessage response = await Service.Http2.PostAsync(new Uri("/v1/queues/q/enqueue", UriKind.Relative), body);
        return await Caller.ReadAsync(response);
    }

    /// <summary>The recipe accepts more metadata than the API. JSON escapes each character to 6 bytes, so 174 waiters fill 4 MiB.</summary>
    private async Task<Response> FillQueueOfWaitersAsync(Caller flooder)
    {
        var waiter = new AcquireOptions
        {
            Owner = Flooder,
            Wait = TimeSpan.FromMinutes(10),
            Metadata = new Dictionary<string, string> { ["note"] = new string('\u0001', 4000) },
        };
        Task first = await Task.WhenAny(Enumerable.Range(0, 180).Select(_ => Get<LockRecipe>().AcquireAsync("held", waiter, default)));
        await Assert.ThrowsAsync<TooManyWaitersException>(() => first);
        return await flooder.PostAsync("/v1/locks/held/acquire", Wait);
    }

    private static Task<Response> EnqueueAsync(Caller flooder, int bytes) =>
        flooder.PostAsync("/v1/queues/q/enqueue", $$"""{"body":"{{new string('x', bytes)}}"}""");

    private static async Task<Response> RepeatAsync(Func<Task<Response>> send)
    {
        Response response;
        do
        {
            response = await send();
        } while (response.Status < HttpStatusCode.BadRequest);

        return response;
    }

    /// <summary>Sends requests that wait, and returns the response to the one that may not.</summary>
    private static async Task<Response> FirstOfAsync(int count, Func<Task<Response>> send) =>
        await await Task.WhenAny(Enumerable.Range(0, count).Select(_ => send()));

    private IEnumerable<object?> LimitsWithRejections()
    {
        using var rejections = new MetricCollector<long>(Get<RejectionMetrics>().Meter, "lockservice.rejections");
        rejections.RecordObservableInstruments();
        return rejections.GetMeasurementSnapshot().Where(series => series.Value > 0).Select(series => series.Tags["limit"]);
    }

    /// <param name="Settings">The settings that make the limit easy to reach.</param>
    /// <param name="Fill">Reaches the limit as the given client, and returns the rejection.</param>
    /// <param name="Code">The rejection's code.</param>
    /// <param name="Status">The rejection's status.</param>
    private sealed record Case(string[] Settings, Func<Caller, Task<Response>> Fill, string Code = Quota, int Status = 429);
}
