using System.Net.Http.Headers;
using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>All clients play the same situations: <c>clients/conformance/README.md</c>. A new client has a driver there, and a test here.</summary>
public sealed class ConformanceTests(ConformanceService service) : IClassFixture<ConformanceService>
{
    [Fact]
    public Task The_Python_client_passes_the_suite() =>
        service.PlayAsync("env", "PYTHONPATH=python/src", "/usr/bin/python3", "python/tests/driver.py");

    [Fact]
    public async Task The_TypeScript_client_passes_the_suite()
    {
        await TypeScriptClientTests.Compiled;
        await service.PlayAsync("node", "typescript/test/dist/driver.js");
    }

    [Fact]
    public async Task The_Go_client_passes_the_suite()
    {
        await GoClientTests.RunAsync("go", "build", "-o", "driver", "./internal/driver");
        await service.PlayAsync("go/driver");
    }

    /// <summary>More processes of .NET that start at a time would not be answered within 5 s, and ask again.</summary>
    [Fact]
    public Task The_NET_client_passes_the_suite() =>
        service.PlayAsync("--lanes", "3", "dotnet", Path.Combine(AppContext.BaseDirectory, "LockService.Client.Driver.dll"));
}

/// <summary>The service that plays what a real one can play.</summary>
public sealed class ConformanceService : IAsyncLifetime
{
    /// <summary>
    /// The first request of each kind compiles what serves it. On a busy machine that takes longer than a client waits for an answer, and then there are more requests than
    /// the situations tell.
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
        ("/v1/fences/first/pass", """{"fencingToken":1}"""),
        ("/v1/leases/renew", """{"leaseIds":["first"]}"""),
        ("/v1/leases/release", """{"leaseIds":["first"]}"""),
    ];

    private readonly string _data = Directory.CreateTempSubdirectory("lockservice-conformance-").FullName;
    private ServiceProcess _service = null!;

    public async Task InitializeAsync()
    {
        _service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            $"--LockService:DataDirectory={_data}",
            "--LockService:StoreDeadlineMs=60000"
        );
        await _service.ReadyAsync();
        foreach ((string path, string body) in s_firstRequests)
        {
            using HttpResponseMessage answer = await _service.Http.PostAsync(
                path,
                new StringContent(body, MediaTypeHeaderValue.Parse("application/json"))
            );
            answer.EnsureSuccessStatusCode();
        }
    }

    public async Task DisposeAsync()
    {
        await _service.DisposeAsync();
        Directory.Delete(_data, recursive: true);
    }

    /// <summary>Plays all situations with a client.</summary>
    /// <param name="driver">The command that runs its driver; options of the suite may stand before it.</param>
    internal Task PlayAsync(params string[] driver) =>
        Tool.RunAsync("/usr/bin/python3", ["conformance/run.py", "--service", _service.Address.ToString().TrimEnd('/'), .. driver]);
}
