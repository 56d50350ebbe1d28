using System.Net.Http.Headers;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Runs the conformance suite against every client. See <c>clients/conformance/README.md</c>.</summary>
public sealed class ConformanceTests(ConformanceService service) : IClassFixture<ConformanceService>
{
    [Fact]
    public Task Both_Python_clients_pass_the_suite()
    {
        // The scenarios mostly wait for timers, so the two runs overlap well.
        return Task.WhenAll(service.RunScenariosAsync(ConformanceDrivers.Python), service.RunScenariosAsync(ConformanceDrivers.Asyncio));
    }

    [Fact]
    public async Task The_TypeScript_client_passes_the_suite() =>
        await service.RunScenariosAsync(await ConformanceDrivers.BuildNodeAsync());

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_TypeScript_client_passes_the_suite_in_Deno() =>
        await service.RunScenariosAsync(await ConformanceDrivers.BuildDenoAsync());

    [Fact]
    public async Task The_Go_client_passes_the_suite() => await service.RunScenariosAsync(await ConformanceDrivers.BuildGoAsync());

    /// <summary>Runs six scenarios at a time, so that starting JVMs do not starve the drivers that are already running.</summary>
    [Fact]
    public async Task The_Java_client_passes_the_suite()
    {
        string[] driver = await ConformanceDrivers.BuildJavaAsync();
        await service.RunScenariosAsync(["--lanes", "6", .. driver]);
    }

    /// <summary>
    /// Runs only five scenarios at a time. More .NET processes starting at once would exceed the client's 8 s attempt timeout and cause
    /// retries.
    /// </summary>
    [Fact]
    public Task The_NET_client_passes_the_suite() => service.RunScenariosAsync(["--lanes", "5", .. ConformanceDrivers.Dotnet]);
}

/// <summary>The real service for the scenarios that can use one.</summary>
public sealed class ConformanceService : IAsyncLifetime
{
    /// <summary>
    /// Warm-up requests. On a busy machine, JIT-compiling an endpoint can outlast a client's attempt timeout, and the resulting retries
    /// would break the request counts that the scenarios expect.
    /// </summary>
    private static readonly (string Path, string Body)[] s_firstRequests =
    [
        ("/v1/counters/first/increment", "{}"),
        ("/v1/locks/first/acquire", "{}"),
        ("/v1/semaphores/first/acquire", """{"limit":1}"""),
        ("/v1/elections/first/campaign", """{"candidate":"first"}"""),
        ("/v1/queues/first/enqueue", """{"body":1}"""),
        ("/v1/queues/first/dequeue", "{}"),
        ("/v1/rate-limits/first/take", """{"limit":1,"windowMs":1000}"""),
        ("/v1/leases/renew", $$"""{"leaseIds":["{{UnknownLeases.OfLock}}"]}"""),
        ("/v1/leases/release", $$"""{"leaseIds":["{{UnknownLeases.OfLock}}"]}"""),
    ];

    private readonly string _data = Directory.CreateTempSubdirectory("lockservice-conformance-").FullName;
    private ServiceProcess _service = null!;

    internal string Url => _service.Address.ToString().TrimEnd('/');

    public async ValueTask InitializeAsync()
    {
        _service = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            "",
            $"--LockService:DataDirectory={_data}",
            "--LockService:StoreDeadlineMs=60000"
        );
        await _service.ReadyAsync();
        foreach ((string path, string body) in s_firstRequests)
        {
            using HttpResponseMessage response = await _service.Http.PostAsync(
                path,
                new StringContent(body, MediaTypeHeaderValue.Parse("application/json"))
            );
            response.EnsureSuccessStatusCode();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        Directory.Delete(_data, recursive: true);
    }

    /// <summary>Runs all scenarios against a client.</summary>
    /// <param name="driver">The command that starts the client's driver, optionally preceded by options for the runner.</param>
    internal Task RunScenariosAsync(params string[] driver) =>
        Tool.RunAsync("/usr/bin/python3", ["conformance/run.py", "--service", Url, .. driver]);
}
