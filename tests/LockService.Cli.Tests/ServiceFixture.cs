using System.Net;
using LockService.Client;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests;

/// <summary>A service process with the embedded store, behind a proxy that injects network faults. Its address survives restarts.</summary>
public sealed class ServiceFixture : IAsyncLifetime
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("lockctl-service-");
    private ServiceProcess _process = null!;

    /// <summary>The proxy's address, which clients connect to.</summary>
    internal Uri Address => new($"http://127.0.0.1:{Link.Port}");

    /// <summary>
    /// Whether the service keeps its default store deadline. A slow disk then causes retries, which <c>lockctl</c> reports on stderr.
    /// </summary>
    internal bool HasDefaultDeadline { get; init; }

    internal Link Link { get; private set; } = null!;

    internal ServiceProcess Process => _process;

    public async ValueTask InitializeAsync()
    {
        _process = await StartAsync();
        Link = new Link(_process.Address.Port);
    }

    /// <summary>Kills the service and starts it again on the same data.</summary>
    internal async Task RestartAsync()
    {
        await _process.KillAsync();
        await _process.DisposeAsync();
        _process = await StartAsync();
        Link.Retarget(_process.Address.Port);
    }

    /// <summary>Breaks all connections to <see cref="Address"/> and rejects new ones for the given time.</summary>
    internal async Task SimulateOutageAsync(TimeSpan duration)
    {
        Link.Refuse();
        Link.Cut();
        await Task.Delay(duration, TimeProvider.System);
        Link.Admit();
    }

    internal LockServiceClient NewClient(HttpMessageHandler? handler = null) =>
        new(new LockServiceOptions { Url = Address, Handler = handler });

    public async ValueTask DisposeAsync()
    {
        Link.Dispose();
        await _process.DisposeAsync();
        _data.Delete(recursive: true);
    }

    private async Task<ServiceProcess> StartAsync()
    {
        string data = $"--LockService:DataDirectory={_data.FullName}/data";
        ServiceProcess process = HasDefaultDeadline
            ? await ServiceProcess.StartAsync(ServiceProcess.Executable, "", data)
            : await ServiceProcess.StartPatientAsync("", data);
        await process.ReadyAsync();
        await Eventually.TrueAsync("a write succeeds", async () =>
        {
            using HttpResponseMessage response = await process.Http.PostAsync(
                new Uri("/v1/counters/first/increment", UriKind.Relative),
                null
            );
            return response.StatusCode == HttpStatusCode.OK;
        });
        return process;
    }
}

[CollectionDefinition(Name)]
public sealed class SharedService : ICollectionFixture<ServiceFixture>
{
    public const string Name = "service";
}
