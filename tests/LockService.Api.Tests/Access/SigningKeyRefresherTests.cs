using System.Buffers.Text;
using System.Net;
using LockService.Api.Access;
using LockService.Testing;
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

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            bool isDiscovery = request.RequestUri!.AbsolutePath == "/.well-known/openid-configuration";
            Fetches += isDiscovery ? 0 : 1;
            string body = isDiscovery ? $$"""{"issuer":"{{Issuer}}","jwks_uri":"{{KeysUrl}}"}""" : KeySet;
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(body) });
        }
    }
}
