using System.Buffers.Text;
using System.Net;
using LockService.Api.Access;
using LockService.Testing;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>When the identity provider's keys are fetched, and what happens if that fails.</summary>
public sealed class SigningKeyRefresherTests : IDisposable
{
    private readonly Provider _provider = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly FakeLogger<SigningKeyRefresher> _log = new();
    private readonly SigningKeyRefresher _keys;

    public SigningKeyRefresherTests() =>
        _keys = new SigningKeyRefresher(new IdentityProvider("https://login.example/", issuer: null, _provider), _clock, _log);

    private IEnumerable<string> KeyIds => _keys.Current!.Keys.Select(key => key.Key.KeyId);

    public void Dispose()
    {
        _keys.Dispose();
        _provider.Dispose();
    }

    [Fact]
    public async Task Withdrawn_key_is_dropped_after_30_seconds_without_any_request()
    {
        await _keys.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync("the keys are fetched", () => _keys.Current is not null);
        await _keys.RefreshAsync();
        Assert.Equal(["k1"], KeyIds);
        _provider.KeySet = """{"keys":[]}""";

        _clock.Advance(TimeSpan.FromSeconds(30));

        await Eventually.TrueAsync("the key is dropped", () => !KeyIds.Any());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Many_refreshes_cause_one_fetch_every_3_seconds(bool isValid)
    {
        _provider.KeySet = isValid ? _provider.KeySet : "broken";
        for (int second = 0; second < 9; second++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => _keys.RefreshAsync()));
            _clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(3, _provider.Fetches);
    }

    [Theory]
    [InlineData("<html>")]
    [InlineData("""{"error":"try again"}""")]
    [InlineData("""{"keys":"none"}""")]
    public async Task Invalid_key_set_keeps_the_last_keys_and_is_logged_once(string keySet)
    {
        Assert.True(await _keys.RefreshAsync());
        _provider.KeySet = keySet;

        for (int i = 0; i < 2; i++)
        {
            _clock.Advance(SigningKeyRefresher.Pause);
            Assert.False(await _keys.RefreshAsync());
        }

        Assert.Equal(["k1"], KeyIds);
        FakeLogRecord line = Assert.Single(_log.Collector.GetSnapshot());
        Assert.Equal(LogLevel.Error, line.Level);
        Assert.Contains("https://login.example/keys cannot be used", line.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_are_not_fetched_over_plain_HTTP()
    {
        _provider.KeysUrl = "http://login.example/keys";

        Assert.False(await _keys.RefreshAsync());

        Assert.Equal(0, _provider.Fetches);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"kty":"RSA","kid":7,"n":{},"e":"AQAB"}""")]
    [InlineData("""{"kty":"RSA","n":"!","e":"AQAB"}""")]
    [InlineData("""{"kty":"RSA","x5c":["AAAA"]}""")]
    [InlineData("""{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}""")]
    [InlineData("""{"kty":"oct","k":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}""")]
    public async Task Unusable_key_does_not_stop_the_rotation_of_the_others(string key)
    {
        using var next = new TokenIssuer("k2");
        await _keys.RefreshAsync();
        _provider.KeySet = $$"""{"keys":[{{key}},{{next.Key}}]}""";
        _clock.Advance(SigningKeyRefresher.Pause);

        await _keys.RefreshAsync();

        Assert.Equal(["k2"], KeyIds);
    }

    [Theory]
    [InlineData(512, 0)]
    [InlineData(2040, 0)]
    [InlineData(2048, 1)]
    public async Task RSA_key_needs_2048_bits(int bits, int usable)
    {
        // Some providers write a leading zero, which must not count.
        string modulus = Base64Url.EncodeToString([0, .. Enumerable.Repeat((byte)0xF1, bits / 8)]);
        _provider.KeySet = $$"""{"keys":[{"kty":"RSA","n":"{{modulus}}","e":"AQAB"}]}""";

        await _keys.RefreshAsync();

        Assert.Equal(usable, KeyIds.Count());
    }

    [Fact]
    public async Task Discovery_document_of_another_issuer_is_rejected()
    {
        _provider.Issuer = "https://login.example/other-tenant";

        Assert.False(await _keys.RefreshAsync());

        Assert.Contains(_provider.Issuer, _log.LatestRecord.Message, StringComparison.Ordinal);
    }

    /// <summary>Unread bodies would use up the flow-control window of their connection, and so stall all other requests on it.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task HTTP_2_requests_do_not_wait_for_a_new_key_with_unread_bodies()
    {
        const string claims = """{"iss":"https://login.example","scope":"use:*"}""";
        using var known = new TokenIssuer("k1");
        using var added = new TokenIssuer("k2");
        _provider.KeySet = known.KeySet;
        var leftover = new LeftoverBody();
        _clock.SetUtcNow(TimeProvider.System.GetUtcNow());
        await using InProcessService service = await InProcessService.StartOnAsync(
            "",
            [
                InProcessService.WithHttp2,
                "LockService:TokenAuthority=https://login.example",
                $"LockService:TokenAudience={TokenIssuer.Audience}",
            ],
            secure: null,
            services =>
                services
                    .AddSingleton(_ => _keys)
                    .AddSingleton<IStartupFilter>(leftover)
                    .Configure<JwtBearerOptions>(TokenAuthenticationHandler.SchemeName, bearer => bearer.TimeProvider = _clock)
        );
        await service.ReadyAsync();
        await _keys.RefreshAsync();
        var published = new TaskCompletionSource();
        (_provider.KeySet, _provider.Delay) = ($$"""{"keys":[{{known.Key}},{{added.Key}}]}""", published.Task);
        _clock.Advance(SigningKeyRefresher.Pause);

        Task<Response>[] small = [.. Enumerable.Range(0, 100).Select(_ => IncrementAsync(added, 10_000))];
        Task<Response> large = IncrementAsync(added, 20_000);

        (await Eventually.CompletesAsync("another request is served", IncrementAsync(known, 10_000))).Expect(200);
        (await Eventually.CompletesAsync("the large body is rejected", large)).ExpectProblem(503, "authentication-unavailable");
        Assert.InRange(await Eventually.CompletesAsync("the rejected request has ended", leftover.Bytes), 0, 20_000 - (16 * 1024));
        published.SetResult();
        Assert.All(await Task.WhenAll(small), response => response.Expect(200));

        Task<Response> IncrementAsync(TokenIssuer issuer, int bytes) =>
            new Caller(service.Http2).PostAsync("/v1/counters/a/increment", "{}".PadRight(bytes), issuer.HeaderWith(claims));
    }

    /// <summary>Measures how much of its body a rejected request leaves in memory until the client reads the response.</summary>
    private sealed class LeftoverBody : IStartupFilter
    {
        private readonly TaskCompletionSource<long> _bytes = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task<long> Bytes => _bytes.Task;

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(MeasureAsync));

        private async Task MeasureAsync(HttpContext context, RequestDelegate next)
        {
            await next(context);
            if (context.Response.StatusCode == StatusCodes.Status503ServiceUnavailable && context.Request.ContentLength > 0)
            {
                context.Request.BodyReader.CancelPendingRead();
                _bytes.TrySetResult((await context.Request.BodyReader.ReadAsync()).Buffer.Length);
            }
        }
    }

    private sealed class Provider : HttpMessageHandler
    {
        internal Provider()
        {
            using var issuer = new TokenIssuer("k1");
            KeySet = issuer.KeySet;
        }

        internal string KeySet { get; set; }

        internal string Issuer { get; set; } = "https://login.example";

        internal string KeysUrl { get; set; } = "https://login.example/keys";

        internal int Fetches { get; private set; }

        /// <summary>No response is sent before this task has completed.</summary>
        internal Task Delay { get; set; } = Task.CompletedTask;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await Delay.WaitAsync(cancellationToken);
            bool isDiscovery = request.RequestUri!.AbsolutePath == "/.well-known/openid-configuration";
            Fetches += isDiscovery ? 0 : 1;
            string body = isDiscovery ? $$"""{"issuer":"{{Issuer}}","jwks_uri":"{{KeysUrl}}"}""" : KeySet;
            return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(body) };
        }
    }
}
