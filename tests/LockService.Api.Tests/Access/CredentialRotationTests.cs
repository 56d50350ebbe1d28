using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>Keys and tokens are added, withdrawn and expire while the service runs, and their requests end with them.</summary>
public sealed class CredentialRotationTests(VerboseKeyedService service) : IClassFixture<VerboseKeyedService>
{
    [Fact]
    public async Task Key_is_rotated_without_a_restart_and_without_repeating_requests()
    {
        TestKey old = (await service.AddAsync(("rotating", ["use *"])))[0];
        string path = $"/v1/counters/{Guid.NewGuid():n}/increment";
        (string, string) request = ("Idempotency-Key", "one");
        Assert.Equal(1, (await old.CallerOf(service).PostAsync(path, null, request)).Expect(200).Number("value"));

        TestKey latest = TestKey.New();
        service.Set("rotating", [old, latest], "use *");
        await Eventually.TrueAsync("the new key is accepted", async () =>
            (int)(await latest.CallerOf(service).PostAsync(path, null, request)).Status == 200
        );
        (await old.CallerOf(service).PostAsync(path, null, request)).Expect(200);
        service.Set("rotating", [latest], "use *");
        await Eventually.TrueAsync("the old key is rejected", async () =>
            (int)(await old.CallerOf(service).PostAsync(path, null, request)).Status == 401
        );

        Assert.Equal(1, (await latest.CallerOf(service).PostAsync(path, null, request)).Expect(200).Number("value"));
    }

    [Fact]
    public async Task New_key_file_is_logged_once_with_its_digest_and_is_then_in_effect()
    {
        TestKey key = TestKey.New();
        service.Set("announced", [key], "read *");
        string digest = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(service.KeyFile)));

        await Eventually.TrueAsync("the reload is logged", () => service.Instance.Log.Contains(digest, StringComparison.Ordinal));

        (await key.CallerOf(service).GetAsync("/v1/locks/a")).Expect(200);
        await service.AddAsync(("later", ["read *"]));
        Assert.Single(service.Instance.Log.Split('\n'), line => line.Contains(digest, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Key_with_a_wrong_secret_is_rejected()
    {
        TestKey[] keys = await service.AddAsync(("careful", ["use *"]), ("other", ["use *"]));
        string id = keys[0].Text.Split('.')[0];

        foreach (
            string wrong in new[]
            {
                $"{id}.{keys[1].Text.Split('.')[1]}",
                $"{id}.",
                id,
                $"{keys[0].Text}x",
                keys[0].Text[..^1],
                $".{keys[0].Text}",
                "..",
            }
        )
        {
            Response response = await service.Nobody.GetAsync("/v1/locks/a", ("Authorization", $"Bearer {wrong}"));
            Assert.Contains(
                "invalid_token",
                response.ExpectProblem(401, "unauthenticated").Headers["WWW-Authenticate"],
                StringComparison.Ordinal
            );
        }

        (await service.Nobody.GetAsync("/v1/locks/a", ("Authorization", $"bearer  {keys[0].Text}"))).Expect(200);
        (await service.Nobody.GetAsync("/v1/locks/a", ("Authorization", $"Basic {keys[0].Text}"))).ExpectProblem(401, "unauthenticated");
    }

    [Fact]
    public async Task Key_expires_on_time_even_if_the_file_is_invalid()
    {
        DateTimeOffset end = service.Clocks.Soon();
        TestKey key = TestKey.New(end);
        service.Set("forgotten", [key], "read *");
        await GetsAsync(key.Header, 200);
        using EventReader events = await WatchAsync(key.Header);
        service.Replace(service.KeyFile, """{"principals":[{"name":"forgotten","permissions":["read *",null]}]}""");
        await Eventually.TrueAsync("the error is logged", () =>
            service.Instance.Log.Contains("keys.json cannot be used", StringComparison.Ordinal)
        );
        service.Clocks.Credentials.SetUtcNow(end.AddMilliseconds(-1));
        (await key.CallerOf(service).GetAsync("/v1/locks/a")).Expect(200);

        service.Clocks.Credentials.SetUtcNow(end);

        (await key.CallerOf(service).GetAsync("/v1/locks/a")).ExpectProblem(401, "unauthenticated");
        service.Clocks.CheckLongRequests();
        await events.EndsAsync();
        service.Set("forgotten", []);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task Key_file_may_begin_with_a_byte_order_mark(string encoding)
    {
        TestKey key = TestKey.New();
        string json = $$"""{"principals":[{"name":"a","permissions":["read *"],"keys":[{{JsonSerializer.Serialize(key.Entry)}}]}]}""";

        service.Replace(service.KeyFile, json, Encoding.GetEncoding(encoding));

        await GetsAsync(key.Header, 200);
    }

    [Theory]
    [InlineData("config", "1")]
    [InlineData("counters", """{"value":1}""")]
    public async Task Request_is_not_applied_if_its_key_is_revoked_before_its_body_arrives(string kind, string body)
    {
        TestKey[] keys = await service.AddAsync(("slow", ["use *"]), ("witness", ["read *"]));

        int status = await PutSlowlyAsync($"/v1/{kind}/revoked", body, keys[0].Header, () =>
        {
            service.Set("slow", []);
            return GetsAsync(keys[0].Header, 401);
        });

        Assert.Equal(401, status);
        Assert.Empty((await keys[1].CallerOf(service).GetAsync($"/v1/{kind}?prefix=revoked")).Expect(200).Json["items"]!.AsArray());
    }

    [Theory]
    [InlineData("read config/*", 401)]
    [InlineData("use config/*", 201)]
    public async Task Change_of_permissions_before_the_body_arrives_fails_a_request_only_if_it_removes_one(string permission, int expected)
    {
        TestKey key = (await service.AddAsync(("slow", ["use config/*"])))[0];

        int status = await PutSlowlyAsync($"/v1/config/{Guid.NewGuid():n}", "1", key.Header, () =>
        {
            service.Set("slow", [key], permission, "read locks/*");
            return GetsAsync(key.Header, 200);
        });

        Assert.Equal(expected, status);
    }

    [Fact]
    public async Task Request_is_rejected_if_its_token_expires_before_its_body_arrives()
    {
        DateTimeOffset end = service.Clocks.Soon();

        int status = await PutSlowlyAsync("/v1/config/expired", "1", service.Issuer.HeaderUntil(end), () =>
        {
            service.Clocks.Credentials.SetUtcNow(end);
            return Task.CompletedTask;
        });

        Assert.Equal(401, status);
    }

    [Fact]
    public async Task Withdrawing_a_signing_key_ends_only_the_streams_of_its_own_tokens()
    {
        using var other = new TokenIssuer("k2");
        service.Replace(service.PathOf("issuer.json"), $$"""{"keys":[{{other.Key}},{{service.Issuer.Key}}]}""");
        await GetsAsync(other.HeaderWith(), 200);
        (string, string) header = service.Issuer.HeaderUntil(service.Clocks.Soon());
        using EventReader withdrawn = await WatchAsync(other.HeaderWith());
        using EventReader kept = await WatchAsync(header, "rotation");

        service.Replace(service.PathOf("issuer.json"), service.Issuer.KeySet);
        await GetsAsync(other.HeaderWith(), 401);
        service.Clocks.CheckLongRequests();

        await withdrawn.EndsAsync();
        (await service.Nobody.PostAsync("/v1/locks/rotation/acquire", null, header)).Expect(200);
        Assert.Equal("acquired", (await kept.NextAsync()).Event);
    }

    [Fact]
    public async Task Streams_and_waits_are_aborted_when_their_permission_is_withdrawn()
    {
        TestKey key = (await service.AddAsync(("listener", ["use *"])))[0];
        string name = Guid.NewGuid().ToString("n");
        (await key.CallerOf(service).PostAsync($"/v1/locks/{name}/acquire", """{"ttlMs":600000}""")).Expect(200);
        using EventReader events = await EventReader.OpenAsync(service.Instance.Http, $"/v1/locks/{name}/events", key.Header);
        Assert.Equal("resync", (await events.NextAsync()).Event);
        Task<Response> wait = key.CallerOf(service).PostAsync($"/v1/locks/{name}/acquire", """{"waitMs":600000}""");
        Assert.Equal("queued", (await events.NextAsync()).Event);

        service.Set("listener", [key], $"use locks/{name}x");
        await GetsAsync(key.Header, 403);
        service.Clocks.CheckLongRequests();

        // The connection is aborted, so the in-flight request gets no response.
        await Assert.ThrowsAsync<HttpRequestException>(() => Eventually.CompletesAsync("the wait ends", wait));
        await events.EndsAsync();
        (await key.CallerOf(service).GetAsync($"/v1/locks/{name}/events")).ExpectProblem(403, "forbidden");
    }

    [Fact]
    public async Task Valid_token_grants_the_permissions_in_its_claim()
    {
        var caller = new Caller(
            service.Instance.Http,
            service.Issuer.HeaderFor("ada", TimeSpan.FromMinutes(10), "openid read use:locks/ada.* read:counters/* read:rate-limits/*")
        );

        (await caller.PostAsync($"/v1/locks/ada.{Guid.NewGuid():n}/acquire")).Expect(200);
        (await caller.GetAsync("/v1/counters")).Expect(200);
        (await caller.GetAsync("/v1/rate-limits")).Expect(200);
        Assert.Equal("use locks/bob", (await caller.PostAsync("/v1/locks/bob/acquire")).ExpectProblem(403, "forbidden").Text("missing"));
    }

    [Fact]
    public async Task Token_that_is_expired_or_has_the_wrong_audience_or_issuer_is_rejected()
    {
        using var stranger = new TokenIssuer();
        (string, string)[] headers =
        [
            service.Issuer.HeaderUntil(service.Clocks.Credentials.GetUtcNow()),
            service.Issuer.HeaderFor("ada", TimeSpan.FromMinutes(10), "admin:*", audience: "elsewhere"),
            service.Issuer.HeaderFor("", TimeSpan.FromMinutes(10), "admin:*"),
            stranger.HeaderFor("ada", TimeSpan.FromMinutes(10), "admin:*"),
        ];

        foreach ((string, string) header in headers)
        {
            (await service.Nobody.GetAsync("/v1/locks/a", header)).ExpectProblem(401, "unauthenticated");
        }
    }

    [Fact]
    public async Task Event_stream_ends_when_its_token_expires()
    {
        DateTimeOffset end = service.Clocks.Soon();
        using EventReader events = await WatchAsync(service.Issuer.HeaderUntil(end));

        service.Clocks.Credentials.SetUtcNow(end);
        service.Clocks.CheckLongRequests();

        await events.EndsAsync();
    }

    [Fact]
    public async Task Keys_and_lease_ids_are_not_logged_at_any_level()
    {
        TestKey key = (await service.AddAsync(("discreet", ["use *"])))[0];
        (string Name, string Value) token = service.Issuer.HeaderFor("ada", TimeSpan.FromMinutes(-2), "admin:*");
        Caller caller = key.CallerOf(service);
        string name = Guid.NewGuid().ToString("n");
        string lease = (await caller.PostAsync($"/v1/locks/{name}/acquire", null, ("Idempotency-Key", $"{Guid.NewGuid()}")))
            .Expect(200)
            .Text("leaseId");
        (await caller.GetAsync($"/v1/leases/{lease}")).Expect(200);
        (await caller.PostAsync($"/v1/leases/{lease}")).Expect(405);
        (await caller.GetAsync($"/v1/leases/{lease}/nothing")).Expect(404);
        (await caller.PostAsync($"/v1/locks/{name}/renew", JsonSerializer.Serialize(new { leaseId = lease }))).Expect(200);
        (await service.Nobody.GetAsync("/v1/locks/a", token)).Expect(401);
        string head = $"GET /v1/leases/{lease} HTTP/1.1\r\nHost: localhost\r\n{key.Header.Name}: {key.Header.Value}\r\n";
        await RawRequest.SendAsync(service.Instance.Address, $"{head}Bad header {key.Text}\r\n\r\n");
        await RawRequest.SendAsync(service.Instance.Address, $"GET /v1/leases/{lease} {key.Text}\r\n\r\n");
        (await caller.PostAsync($"/v1/locks/{name}/release", JsonSerializer.Serialize(new { leaseId = lease }))).Expect(204);

        // A force-release is logged, so its line shows that all earlier lines have been written.
        Caller admin = await service.AddAsync("admin", "admin *");
        (await admin.PostAsync($"/v1/locks/{name}/acquire")).Expect(200);
        (await admin.SendAsync(HttpMethod.Delete, $"/v1/locks/{name}?force=true&reason=last-of-all", null)).Expect(204);
        await Eventually.TrueAsync("the log is complete", () => service.Instance.Log.Contains("last-of-all", StringComparison.Ordinal));
        string log = service.Instance.Log;
        Assert.Contains("\"LogLevel\":\"Debug\"", log, StringComparison.Ordinal);
        foreach (string secret in new[] { key.Text.Split('.')[1], token.Value.Split('.')[2], LeaseSecret.Of(lease) })
        {
            Assert.DoesNotContain(secret, log, StringComparison.OrdinalIgnoreCase);
        }
    }

    private Task GetsAsync((string, string) credential, int status) =>
        Eventually.TrueAsync($"a read gets {status}", async () =>
            (int)(await service.Nobody.GetAsync("/v1/locks/a", credential)).Status == status
        );

    private async Task<EventReader> WatchAsync((string, string) credential, string name = "quiet")
    {
        EventReader events = await EventReader.OpenAsync(service.Instance.Http, $"/v1/locks/{name}/events", credential);
        Assert.Equal("resync", (await events.NextAsync()).Event);
        return events;
    }

    /// <summary>Runs an action after the service has authorized a request, but before the body is complete. Returns the status.</summary>
    private async Task<int> PutSlowlyAsync(string path, string body, (string Name, string Value) credential, Func<Task> meanwhile)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(service.Instance.Address.Host, service.Instance.Address.Port);
        using var response = new StreamReader(client.GetStream());
        await SendAsync(
            $"PUT {path} HTTP/1.1\r\nHost: localhost\r\n{credential.Name}: {credential.Value}\r\nContent-Type: application/json\r\n"
                + "Transfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n"
        );
        Assert.Equal("HTTP/1.1 100 Continue", await response.ReadLineAsync());
        await response.ReadLineAsync();

        // The spaces satisfy the minimum data rate for a minute.
        await SendAsync($"4000\r\n{new string(' ', 0x4000)}\r\n");
        await meanwhile();
        await SendAsync($"{body.Length:x}\r\n{body}\r\n0\r\n\r\n");
        return int.Parse((await response.ReadLineAsync())!.Split(' ')[1], CultureInfo.InvariantCulture);

        ValueTask SendAsync(string text) => client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text));
    }
}
