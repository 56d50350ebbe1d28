using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The service as a process that keeps its state itself, behind a network that fails on demand. Its address outlives its restarts.</summary>
public sealed class BrittleService : IAsyncLifetime
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("lockservice-client-");
    private ServiceProcess _process = null!;

    /// <summary>Where clients connect to.</summary>
    internal Uri Address => new($"http://127.0.0.1:{Link.Port}");

    internal Link Link { get; private set; } = null!;

    internal ServiceProcess Process => _process;

    public async Task InitializeAsync()
    {
        _process = await StartAsync();
        Link = new Link(_process.Address.Port);
    }

    /// <summary>Ends it, and starts it again with what it has on its disk.</summary>
    /// <param name="inOrder">Whether it is asked to shut down. Default: it is killed.</param>
    internal async Task RestartAsync(bool inOrder = false)
    {
        if (inOrder)
        {
            await _process.TerminateAsync();
            Assert.Equal(0, await Eventually.CompletesAsync("the service shuts down", _process.Exited));
        }
        else
        {
            await _process.KillAsync();
        }

        await _process.DisposeAsync();
        _process = await StartAsync();
        Link.Retarget(_process.Address.Port);
    }

    internal LockServiceClient NewClient(HttpMessageHandler? handler = null) =>
        new(new LockServiceOptions { Url = Address, Handler = handler });

    public async Task DisposeAsync()
    {
        Link.Dispose();
        await _process.DisposeAsync();
        _data.Delete(recursive: true);
    }

    private async Task<ServiceProcess> StartAsync()
    {
        ServiceProcess process = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            $"--LockService:DataDirectory={_data.FullName}/data"
        );
        await process.ReadyAsync();
        await Eventually.TrueAsync("a change is made", async () =>
        {
            using HttpResponseMessage answer = await process.Http.PostAsync(
                new Uri("/v1/counters/first/increment", UriKind.Relative),
                null
            );
            return answer.StatusCode == HttpStatusCode.OK;
        });
        return process;
    }
}

[CollectionDefinition(Name)]
public sealed class SharedService : ICollectionFixture<BrittleService>
{
    public const string Name = "service";
}
