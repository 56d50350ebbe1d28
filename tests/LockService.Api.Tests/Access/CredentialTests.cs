using System.Net.WebSockets;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>Keys and tokens come and go while the service runs, and what they allowed ends with them.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class CredentialTests(KeyedService service)
{
    [Fact]
    public async Task A_key_is_replaced_without_a_restart_and_without_repeated_work()
    {
        TestKey old = (await service.AddAsync(("rotating", ["use *"])))[0];
        string path = $"/v1/counters/{Guid.NewGuid():n}/increment";
        (string, string) request = ("Idempotency-Key", "one");
        Assert.Equal(1, (await old.CallerOf(service).PostAsync(path, null, request)).Expect(200).Number("value"));

        TestKey latest = TestKey.New();
        service.Set("rotating", [old, latest], "use *");
        await Eventually.TrueAsync("the new key counts", async () =>
            (int)(await latest.CallerOf(service).PostAsync(path, null, request)).Status == 200
        );
        (await old.CallerOf(service).PostAsync(path, null, request)).Expect(200);
        service.Set("rotating", [latest], "use *");
        await Eventually.TrueAsync("the old key does not", async () =>
            (int)(await old.CallerOf(service).PostAsync(path, null, request)).Status == 401
        );

        Assert.Equal(1, (await latest.CallerOf(service).PostAsync(path, null, request)).Expect(200).Number("value"));
    }

    [Fact]
    public async Task A_wrong_secret_is_no_key()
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
            Answer answer = await service.Nobody.GetAsync("/v1/locks/a", ("Authorization", $"Bearer {wrong}"));
            Assert.Contains(
                "invalid_token",
                answer.ExpectProblem(401, "unauthenticated").Headers["WWW-Authenticate"],
                StringComparison.Ordinal
            );
        }

        (await service.Nobody.GetAsync("/v1/locks/a", ("Authorization", $"bearer  {keys[0].Text}"))).Expect(200);
        (await service.Nobody.GetAsync("/v1/locks/a", ("Authorization", $"Basic {keys[0].Text}"))).ExpectProblem(401, "unauthenticated");
    }

    [Fact]
    public async Task A_key_ends_when_the_file_says()
    {
        TestKey key = TestKey.New(TimeProvider.System.GetUtcNow().AddSeconds(15));
        service.Set("temporary", [key], "read *");
        await Eventually.TrueAsync("the key counts", async () => (int)(await key.CallerOf(service).GetAsync("/v1/locks/a")).Status == 200);

        await Eventually.TrueAsync(
            "it does not any more",
            async () => (int)(await key.CallerOf(service).GetAsync("/v1/locks/a")).Status == 401,
            TimeSpan.FromMinutes(1)
        );
    }

    [Fact]
    public async Task A_key_ends_at_its_moment_although_the_file_is_broken()
    {
        DateTimeOffset end = TimeProvider.System.GetUtcNow().AddSeconds(15);
        TestKey key = TestKey.New(end);
        service.Set("forgotten", [key], "read *");
        await Eventually.TrueAsync("the key counts", async () => (int)(await key.CallerOf(service).GetAsync("/v1/locks/a")).Status == 200);
        using EventReader events = await EventReader.OpenAsync(service.Process.Http, "/v1/locks/quiet/events", key.Header);
        Assert.Equal("resync", (await events.NextAsync()).Event);

        await File.WriteAllTextAsync(service.KeyFile, """{"principals":[{"name":"forgotten","permissions":["read *",null]}]}""");
        await Eventually.TrueAsync("the log tells of it", () =>
            service.Process.Log.Contains("keys.json cannot be used", StringComparison.Ordinal)
        );

        await Eventually.TrueAsync("the moment has come", () => TimeProvider.System.GetUtcNow() >= end, TimeSpan.FromMinutes(1));
        (await key.CallerOf(service).GetAsync("/v1/locks/a")).ExpectProblem(401, "unauthenticated");
        Exception? cut = await Record.ExceptionAsync(() => Eventually.CompletesAsync("the stream ends", events.TryNextAsync()));
        Assert.IsNotType<TimeoutException>(cut);
        service.Set("forgotten", []);
    }

    [Fact]
    public async Task A_socket_ends_with_the_key_that_opened_it()
    {
        TestKey key = (await service.AddAsync(("connected", ["read *"])))[0];
        using SocketClient socket = await SocketClient.ConnectAsync(service.Process.Address, default, key.Header);
        Assert.Equal(200, (int)(await socket.AskAsync("""{"get":"/v1/locks/a"}"""))["status"]!);

        service.Set("connected", []);
        await Eventually.CompletesAsync("the socket is closed", socket.Ended);

        Assert.Equal(WebSocketCloseStatus.EndpointUnavailable, socket.CloseStatus);
        (await key.CallerOf(service).GetAsync("/v1/locks/a")).ExpectProblem(401, "unauthenticated");
    }

    [Fact]
    public async Task Streams_and_waits_end_with_the_permission()
    {
        TestKey key = (await service.AddAsync(("listener", ["use *"])))[0];
        string name = Guid.NewGuid().ToString("n");
        (await key.CallerOf(service).PostAsync($"/v1/locks/{name}/acquire", """{"ttlMs":600000}""")).Expect(200);
        using EventReader events = await EventReader.OpenAsync(service.Process.Http, $"/v1/locks/{name}/events", key.Header);
        Assert.Equal("resync", (await events.NextAsync()).Event);
        Task<Answer> wait = key.CallerOf(service).PostAsync($"/v1/locks/{name}/acquire", """{"waitMs":600000}""");
        Assert.Equal("queued", (await events.NextAsync()).Event);

        service.Set("listener", [key], $"use locks/{name}x");

        // The connection ends; what was under way is no longer answered.
        await Assert.ThrowsAnyAsync<Exception>(() => Eventually.CompletesAsync("the wait ends", wait));
        Exception? end = await Record.ExceptionAsync(() => Eventually.CompletesAsync("the stream ends", events.TryNextAsync()));
        Assert.IsNotType<TimeoutException>(end);
        (await key.CallerOf(service).GetAsync($"/v1/locks/{name}/events")).ExpectProblem(403, "forbidden");
    }

    [Fact]
    public async Task A_token_of_the_issuer_counts_for_what_it_allows()
    {
        var caller = new Caller(
            service.Process.Http,
            service.Issuer.HeaderFor("ada", TimeSpan.FromMinutes(10), "openid read use:locks/ada.* read counters/* read:rate-limits/*")
        );

        (await caller.PostAsync($"/v1/locks/ada.{Guid.NewGuid():n}/acquire")).Expect(200);
        (await caller.GetAsync("/v1/counters")).Expect(200);
        (await caller.GetAsync("/v1/rate-limits")).Expect(200);
        Assert.Equal("use locks/bob", (await caller.PostAsync("/v1/locks/bob/acquire")).ExpectProblem(403, "forbidden").Text("missing"));
    }

    [Fact]
    public async Task Tokens_that_have_expired_or_are_for_others_or_by_others_do_not_count()
    {
        using var stranger = new TokenIssuer();
        (string, string)[] headers =
        [
            service.Issuer.HeaderFor("ada", TimeSpan.FromSeconds(-1), "admin *"),
            service.Issuer.HeaderFor("ada", TimeSpan.FromMinutes(10), "admin *", audience: "elsewhere"),
            service.Issuer.HeaderFor("", TimeSpan.FromMinutes(10), "admin *"),
            stranger.HeaderFor("ada", TimeSpan.FromMinutes(10), "admin *"),
        ];

        foreach ((string, string) header in headers)
        {
            (await service.Nobody.GetAsync("/v1/locks/a", header)).ExpectProblem(401, "unauthenticated");
        }
    }

    [Fact]
    public async Task A_token_that_expires_ends_the_stream()
    {
        (string, string) header = service.Issuer.HeaderFor("ada", TimeSpan.FromSeconds(10), "read *");
        using EventReader events = await EventReader.OpenAsync(service.Process.Http, "/v1/locks/quiet/events", header);
        Assert.Equal("resync", (await events.NextAsync()).Event);

        Exception? end = await Record.ExceptionAsync(() =>
            Eventually.CompletesAsync("the stream ends", events.TryNextAsync(), TimeSpan.FromMinutes(1))
        );

        Assert.IsNotType<TimeoutException>(end);
    }

    [Fact]
    public async Task No_key_and_no_lease_id_is_in_the_log_at_any_level()
    {
        TestKey key = (await service.AddAsync(("discreet", ["use *"])))[0];
        (string Name, string Value) token = service.Issuer.HeaderFor("ada", TimeSpan.FromMinutes(-1), "admin *");
        Caller caller = key.CallerOf(service);
        string name = Guid.NewGuid().ToString("n");
        string lease = (await caller.PostAsync($"/v1/locks/{name}/acquire", null, ("Idempotency-Key", "discreet")))
            .Expect(200)
            .Text("leaseId");
        (await caller.GetAsync($"/v1/leases/{lease}")).Expect(200);
        (await caller.PostAsync($"/v1/leases/{lease}")).Expect(405);
        (await caller.GetAsync($"/v1/leases/{lease}/nothing")).Expect(404);
        (await caller.PostAsync($"/v1/locks/{name}/renew", JsonSerializer.Serialize(new { leaseId = lease }))).Expect(200);
        (await service.Nobody.GetAsync("/v1/locks/a", token)).Expect(401);
        string head = $"GET /v1/leases/{lease} HTTP/1.1\r\nHost: localhost\r\n{key.Header.Name}: {key.Header.Value}\r\n";
        await RawRequest.SendAsync(service.Process.Address, $"{head}Bad header {key.Text}\r\n\r\n");
        await RawRequest.SendAsync(service.Process.Address, $"GET /v1/leases/{lease} {key.Text}\r\n\r\n");
        (await caller.PostAsync($"/v1/locks/{name}/release", JsonSerializer.Serialize(new { leaseId = lease }))).Expect(204);

        // Breaking a lock is logged, so that the log is complete when that is there.
        Caller admin = await service.AddAsync("admin", "admin *");
        (await admin.PostAsync($"/v1/locks/{name}/acquire")).Expect(200);
        (await admin.SendAsync(HttpMethod.Delete, $"/v1/locks/{name}?reason=last-of-all", null)).Expect(204);
        await Eventually.TrueAsync("the log is complete", () => service.Process.Log.Contains("last-of-all", StringComparison.Ordinal));
        string log = service.Process.Log;
        foreach (string secret in new[] { key.Text.Split('.')[1], token.Value.Split('.')[2], lease.Split('.')[0] })
        {
            Assert.DoesNotContain(secret, log, StringComparison.OrdinalIgnoreCase);
        }
    }
}
