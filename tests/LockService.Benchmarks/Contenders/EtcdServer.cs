using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using LockService.Testing;

namespace LockService.Benchmarks.Contenders;

/// <summary>A real etcd of one member in a process of its own, with its default durability.</summary>
internal sealed class EtcdServer : IDisposable
{
    private readonly WatchedProcess _process;
    private readonly HttpClient _http;

    private EtcdServer(WatchedProcess process, Uri address)
    {
        (_process, Address) = (process, address);
        _http = new HttpClient { BaseAddress = address };
    }

    internal Uri Address { get; }

    internal int ProcessId => _process.Id;

    internal static async Task<EtcdServer> StartAsync()
    {
        string clients = $"http://127.0.0.1:{FreePort.Next()}";
        string members = $"http://127.0.0.1:{FreePort.Next()}";
        var etcd = new EtcdServer(
            await WatchedProcess.StartAsync(
                "etcd",
                "--data-dir",
                "data",
                "--listen-client-urls",
                clients,
                "--advertise-client-urls",
                clients,
                "--listen-peer-urls",
                members,
                "--initial-advertise-peer-urls",
                members,
                "--initial-cluster",
                $"default={members}"
            ),
            new Uri(clients)
        );
        await Eventually.TrueAsync("etcd answers", etcd.IsHealthyAsync, TimeSpan.FromSeconds(30));
        return etcd;
    }

    /// <summary>The bytes of a key or value as the gateway's JSON carries them.</summary>
    internal static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    /// <summary>A lease of ten minutes.</summary>
    internal async Task<string> GrantLeaseAsync()
    {
        using var request = new StringContent("""{"TTL":"600"}""");
        using HttpResponseMessage response = await _http.PostAsync(new Uri("/v3/lease/grant", UriKind.Relative), request);
        JsonElement answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return answer.GetProperty("ID").GetString()!;
    }

    public void Dispose()
    {
        _http.Dispose();
        _process.Dispose();
    }

    private async Task<bool> IsHealthyAsync()
    {
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri("/health", UriKind.Relative));
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
