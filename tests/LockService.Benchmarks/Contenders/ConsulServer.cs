using System.Net.Http.Json;
using System.Text.Json;
using LockService.Testing;

namespace LockService.Benchmarks.Contenders;

/// <summary>A real Consul of one server in a process of its own, with its log on the disk. It is the one that <c>tests/run.sh</c> has fetched, or that on the path.</summary>
internal sealed class ConsulServer(WatchedProcess process, Uri address) : IDisposable
{
    private readonly HttpClient _http = new() { BaseAddress = address };

    internal Uri Address => address;

    internal int ProcessId => process.Id;

    internal static async Task<ConsulServer> StartAsync()
    {
        string fetched = Repository.File("artifacts/consul/bin/consul");
        int port = FreePort.Next();
        WatchedProcess process = await WatchedProcess.StartAsync(
            File.Exists(fetched) ? fetched : "consul",
            "agent",
            "-server",
            "-bootstrap",
            "-data-dir=data",
            "-bind=127.0.0.1",
            "-hcl=disable_update_check=true",
            "-dns-port=-1",
            "-serf-wan-port=-1",
            $"-http-port={port}",
            $"-serf-lan-port={FreePort.Next()}",
            $"-server-port={FreePort.Next()}"
        );
        return new ConsulServer(process, new Uri($"http://127.0.0.1:{port}"));
    }

    /// <summary>A session, as soon as the server has elected itself.</summary>
    internal async Task<string> CreateSessionAsync()
    {
        string? session = null;
        await Eventually.TrueAsync("Consul makes a session", async () => (session = await TryCreateSessionAsync()) is not null);
        return session!;
    }

    public void Dispose()
    {
        _http.Dispose();
        process.Dispose();
    }

    private async Task<string?> TryCreateSessionAsync()
    {
        try
        {
            using HttpResponseMessage response = await _http.PutAsync(new Uri("/v1/session/create", UriKind.Relative), content: null);
            return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("ID").GetString();
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
