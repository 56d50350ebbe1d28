using System.Text.Json.Nodes;
using LockService.Testing;

namespace LockService.Integration.Tests.Deploy;

/// <summary>Two instances without authentication that share a store.</summary>
internal sealed class InstancePair(EmbeddedTestServer store, ServiceProcess[] instances) : IAsyncDisposable
{
    internal IReadOnlyList<ServiceProcess> Instances => instances;

    internal static async Task<InstancePair> StartAsync()
    {
        var store = new EmbeddedTestServer();
        ServiceProcess[] instances = await Task.WhenAll(
            Enumerable.Range(0, 2).Select(_ => ServiceProcess.StartPatientAsync($"127.0.0.1:{store.Port}", "--LockService:Anonymous=true"))
        );
        await Task.WhenAll(instances.Select(instance => instance.ReadyAsync()));
        return new InstancePair(store, instances);
    }

    /// <summary>Sends a request that must succeed to instance 0 or 1, and returns the body of the response, if any.</summary>
    internal async Task<JsonNode?> PostAsync(int instance, string path, object body)
    {
        using HttpResponseMessage response = await instances[instance].Http.PostAsJsonAsync($"/v1/{path}", body);
        string text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        return text.Length == 0 ? null : JsonNode.Parse(text);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(instances.Select(instance => instance.DisposeAsync().AsTask()));
        await store.DisposeAsync();
    }
}
