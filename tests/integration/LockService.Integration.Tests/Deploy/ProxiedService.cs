using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>One instance for proxies to forward to, and an nginx in front of it. It serves paths with and without a shard's prefix.</summary>
public sealed class ProxiedService : IAsyncLifetime
{
    internal const string PathBase = "--LockService:PathBase=/shard-a";

    private ServiceProcess _service = null!;

    internal ShippedProxy Nginx { get; private set; } = null!;

    internal int Port => _service.Address.Port;

    /// <summary>A client that bypasses the proxies.</summary>
    internal HttpClient Http => _service.Http;

    public async ValueTask InitializeAsync()
    {
        _service = await ServiceProcess.StartPatientAsync("", "--LockService:Store=memory", "--LockService:Anonymous=true", PathBase);
        await _service.ReadyAsync();
        Nginx = await ShippedProxy.StartAsync(ShippedProxy.Nginx, Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        Nginx?.Dispose();
    }

    internal Task WaitForQueueLengthAsync(string path, int length) =>
        Eventually.TrueAsync($"{length} clients wait for {path}", async () =>
            (int)(await Http.GetFromJsonAsync<JsonNode>(path))!["queueLength"]! == length
        );
}
