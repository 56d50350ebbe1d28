using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>The executable with a limit of 1,024 open files: <c>OpenFileLimit</c>, <c>ConnectionLimits</c> and <c>PacedTransport</c>.</summary>
[Trait("Category", "Integration")]
public sealed class OpenFilesTests : IAsyncDisposable
{
    private const string Warning = "The process may open only";

    private readonly string _keyFile = Path.GetTempFileName();
    private readonly Dictionary<string, (string Key, string Entry)> _principals = [];
    private readonly List<Socket> _flood = [];
    private ServiceProcess _service = null!;

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _flood.ForEach(socket => socket.Dispose());
        File.Delete(_keyFile);
    }

    [Fact]
    public async Task Soft_limit_is_raised_so_that_more_than_1024_clients_can_wait()
    {
        await StartAsync("--nofile=1024:", "--LockService:MaxConnections=2400");
        await AcquireAsync();

        await FloodAsync(1100, WaitingRequest());

        await Eventually.TrueAsync("all wait", async () => (await CallAsync("/v1/locks/a")).Number("queueLength") == 1100);
        Assert.DoesNotContain(Warning, _service.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("silent")]
    [InlineData("unfinished")]
    [InlineData("waiting")]
    public async Task Flood_beyond_the_hard_limit_stops_neither_other_clients_nor_the_reloading_of_keys(string kind)
    {
        // Kestrel reports a failed accept only at this level, as a connection without an id that was reset.
        await StartAsync("--nofile=1024", "--Logging:LogLevel:Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets=Debug");
        string lease = await AcquireAsync();
        string request = kind switch
        {
            "silent" => "",
            "unfinished" => "GET /livez HTTP/1.1\r\n",
            _ => WaitingRequest(),
        };

        // The service finds all connections in its listen backlog at once.
        await _service.FreezeAsync();
        await FloodAsync(2000, request);
        await _service.ThawAsync();

        (await CallAsync("/livez")).Expect(200);
        (await CallAsync("/v1/locks/a/renew", $$"""{"leaseId":"{{lease}}"}""")).Expect(200);
        await Eventually.TrueAsync("another principal's new work is served", async () =>
            (await CallAsync("/v1/counters/c/increment", "{}")).Status == HttpStatusCode.OK
        );
        await WriteKeysAsync("flooder");
        await Eventually.TrueAsync("the key is revoked", async () =>
            (await CallAsync("/v1/locks/a")).Status == HttpStatusCode.Unauthorized
        );
        string[] log = _service.Log.Split('\n');
        string warning = Assert.Single(log, line => line.Contains(Warning, StringComparison.Ordinal));
        int connections = ServiceProcess.IsNative(ServiceProcess.Executable) ? 675 : 450;
        Assert.Contains($"at most {connections} connections", warning, StringComparison.Ordinal);
        Assert.Equal(0, log.Count(line => line.Contains("(null)", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("POST /v1/locks/a/renew HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 99\r\n\r\n{")]
    public async Task Flood_from_the_holders_address_does_not_evict_a_renewal_that_waits_for_ZooKeeper(string request)
    {
        await using var store = new InMemoryTestServer();
        using var proxy = new ZooKeeperProxy(store.Port);
        string[] settings = ["--LockService:MaxConnections=1", "--LockService:StoreDeadlineMs=60000"];
        _service = await ServiceProcess.StartPatientAsync(proxy.ConnectString, ["prlimit", "--nofile=1024"], settings);
        await _service.ReadyAsync();
        string name = new('a', 200);
        Response grant = await new Caller(_service.Http).PostAsync($"/v1/locks/{name}/acquire", """{"ttlMs":600000}""");
        string lease = grant.Expect(200).Text("leaseId");
        await FloodAsync(1000, request);
        Task sent = proxy.DropNextReply(write =>
        {
            bool isRenewal = write.Kind == RequestKind.Multi && write.Bytes > name.Length + lease.Length;
            if (isRenewal)
            {
                proxy.Refuse();
            }

            return isRenewal;
        });
        using var holder = new HttpClient { BaseAddress = _service.Address };
        Task<Response> renewal = new Caller(holder).PostAsync($"/v1/locks/{name}/renew", $$"""{"leaseId":"{{lease}}"}""");
        await Eventually.CompletesAsync("the renewal waits for ZooKeeper", sent);

        await FloodAsync(1000, "");
        await Eventually.TrueAsync("a later connection is evicted", () => _flood[^1000].Poll(0, SelectMode.SelectRead));
        proxy.Admit();

        (await renewal).Expect(200);
    }

    private async Task StartAsync(string limit, string setting)
    {
        foreach (string name in (string[])["holder", "flooder"])
        {
            string[] printed = (await ServiceCommand.RunAsync([], "new-key", name)).Output.Split('\n');
            JsonNode entry = JsonNode.Parse(printed[1])!;
            entry["permissions"] = new JsonArray("use locks/*", "use counters/*");
            _principals[name] = (printed[0], entry.ToJsonString());
        }

        await WriteKeysAsync("holder", "flooder");
        string[] settings = ["--LockService:Store=memory", $"--LockService:KeyFile={_keyFile}", setting];
        _service = await ServiceProcess.StartPatientAsync("", ["prlimit", limit], settings);
        await _service.ReadyAsync();
    }

    private Task WriteKeysAsync(params string[] names) =>
        File.WriteAllTextAsync(_keyFile, $$"""{"principals":[{{string.Join(',', names.Select(name => _principals[name].Entry))}}]}""");

    private async Task<string> AcquireAsync() =>
        (await CallAsync("/v1/locks/a/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");

    /// <summary>Calls the service as the holder, on a new connection.</summary>
    private async Task<Response> CallAsync(string path, string? json = null)
    {
        using var http = new HttpClient { BaseAddress = _service.Address };
        var caller = new Caller(http, ("Authorization", $"Bearer {_principals["holder"].Key}"));
        return await caller.SendAsync(json is null ? HttpMethod.Get : HttpMethod.Post, path, json);
    }

    private string WaitingRequest()
    {
        const string Body = """{"waitMs":600000}""";
        return $"POST /v1/locks/a/acquire HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {_principals["flooder"].Key}\r\n"
            + $"Content-Type: application/json\r\nContent-Length: {Body.Length}\r\n\r\n{Body}";
    }

    private async Task FloodAsync(int connections, string request)
    {
        for (int i = 0; i < connections; i++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            _flood.Add(socket);
            await socket.ConnectAsync(IPAddress.Loopback, _service.Address.Port);
            await socket.SendAsync(Encoding.ASCII.GetBytes(request));
        }
    }
}
