using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>
/// Checks that the shipped proxies route around a failed instance. Two links to one process stand for two instances. The tests mostly wait
/// for timeouts, so each runs its proxies concurrently.
/// </summary>
public sealed class ProxyFailoverTests(ProxiedService service) : IClassFixture<ProxiedService>
{
    private const string Wait = """{"waitMs":600000}""";

    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(1);
    private static readonly string[] s_all = [ShippedProxy.HAProxy, ShippedProxy.Shards, ShippedProxy.Nginx];

    /// <summary>nginx takes its TCP timeouts from the kernel's settings, which a test cannot change.</summary>
    private static readonly string[] s_withTcpTimeouts = [ShippedProxy.HAProxy, ShippedProxy.Shards];

    [Fact]
    public Task Frozen_instance_loses_its_waiters_with_heartbeats_and_is_avoided() =>
        Task.WhenAll(s_all.Select(file => FailOverAsync(file, link => link.Stall(), hasHeartbeats: true)));

    [Fact]
    [Trait("Category", "Long")]
    public Task Instance_without_power_loses_even_its_waiters_without_heartbeats_and_is_avoided() =>
        Task.WhenAll(s_withTcpTimeouts.Select(file => FailOverAsync(file, link => link.Vanish(), hasHeartbeats: false)));

    [Fact]
    public async Task Instance_without_ZooKeeper_is_avoided()
    {
        await using ServiceProcess isolated = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            $"127.0.0.1:{FreePort.Next()}",
            "--LockService:Anonymous=true",
            ProxiedService.PathBase
        );

        await Task.WhenAll(
            s_all.Select(async file =>
            {
                using ShippedProxy proxy = await ShippedProxy.StartAsync(file, isolated.Address.Port, service.Port);
                await WaitUntilAllRequestsSucceedAsync(proxy, file);
            })
        );
    }

    /// <summary>Unacknowledged heartbeats suspend TCP keep-alive, so the proxy needs a limit on retransmissions too.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public Task Waiter_with_heartbeats_leaves_the_queue_when_its_host_vanishes() =>
        Task.WhenAll(
            s_withTcpTimeouts.Select(async file =>
            {
                using ShippedProxy proxy = await ShippedProxy.StartAsync(file, service.Port);
                string path = await HoldNewLockAsync(file);
                using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await client.ConnectAsync(IPAddress.Loopback, proxy.Address.Port);
                string headers = $"Host: localhost\r\nPrefer: heartbeat\r\nContent-Type: application/json\r\nContent-Length: {Wait.Length}";
                await client.SendAsync(Encoding.ASCII.GetBytes($"POST {path}/acquire HTTP/1.1\r\n{headers}\r\n\r\n{Wait}"));
                await Eventually.CompletesAsync("the heartbeats begin", client.ReceiveAsync(new byte[1]));
                await service.WaitForQueueLengthAsync(path, 1);

                PacketFilter.DropAll(client);

                await service.WaitForQueueLengthAsync(path, 0);
            })
        );

    private async Task FailOverAsync(string file, Action<Link> fail, bool hasHeartbeats)
    {
        // The second instance is down at first, so that the waiter and the idle keep-alive connections are at the one that fails.
        using var failing = new Link(service.Port);
        using var healthy = new Link(service.Port);
        healthy.Close();
        using ShippedProxy proxy = await ShippedProxy.StartAsync(file, failing.Port, healthy.Port);
        await WaitUntilAllRequestsSucceedAsync(proxy, file);
        string path = await HoldNewLockAsync(file);
        Task waiter = hasHeartbeats
            ? await StartHeartbeatsAsync(proxy, path)
            : PostAsync(proxy, $"{path}/acquire", Wait, hasHeartbeats: false);
        await service.WaitForQueueLengthAsync(path, 1);
        healthy.Open();

        fail(failing);

        await Task.WhenAll(
            Eventually.TrueAsync($"{file} ends the wait", () => waiter.IsCompleted, s_deadline),
            WaitUntilAllRequestsSucceedAsync(proxy, file, hasHeartbeats)
        );
    }

    /// <summary>Starts a waiter, and checks that the proxy forwards its first heartbeat without buffering it.</summary>
    /// <returns>A task that reads the rest of the response.</returns>
    private static async Task<Task> StartHeartbeatsAsync(ShippedProxy proxy, string path)
    {
        HttpResponseMessage response = null!;
        await Eventually.TrueAsync("the heartbeats begin", async () =>
        {
            response = await PostAsync(proxy, $"{path}/acquire", Wait, hasHeartbeats: true);
            return response.StatusCode == HttpStatusCode.Accepted;
        });
        var body = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Equal("", await Eventually.CompletesAsync("a heartbeat arrives", body.ReadLineAsync()));
        return body.ReadToEndAsync();
    }

    private static Task WaitUntilAllRequestsSucceedAsync(ShippedProxy proxy, string file, bool hasHeartbeats = true)
    {
        return Eventually.TrueAsync(
            $"{file} sends the requests for 20 resources to a healthy instance",
            async () => !(await Task.WhenAll(Enumerable.Range(0, 20).Select(IncrementAsync))).Contains(false),
            s_deadline
        );

        async Task<bool> IncrementAsync(int counter)
        {
            try
            {
                using HttpResponseMessage response = await PostAsync(
                    proxy,
                    $"{Api(file)}/counters/{counter}/increment",
                    "{}",
                    hasHeartbeats
                );
                return response.StatusCode == HttpStatusCode.OK;
            }
            catch (HttpRequestException)
            {
                // If a reused connection to an instance fails, HAProxy closes the client's connection instead of responding.
                return false;
            }
        }
    }

    private static async Task<HttpResponseMessage> PostAsync(ShippedProxy proxy, string path, string json, bool hasHeartbeats)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new StringContent(json, Encoding.UTF8, "application/json"),
        };
        if (hasHeartbeats)
        {
            request.Headers.Add("Prefer", "heartbeat");
        }

        return await Eventually.CompletesAsync(
            $"the proxy responds to {path}",
            proxy.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead),
            2 * s_deadline
        );
    }

    private static string Api(string file) => file == ShippedProxy.Shards ? "/shard-a/v1" : "/v1";

    private async Task<string> HoldNewLockAsync(string file)
    {
        string path = $"{Api(file)}/locks/{Guid.NewGuid()}";
        using HttpResponseMessage response = await service.Http.PostAsJsonAsync($"{path}/acquire", new { ttlMs = 600_000 });
        response.EnsureSuccessStatusCode();
        return path;
    }
}
