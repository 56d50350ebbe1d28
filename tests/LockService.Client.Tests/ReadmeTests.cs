using System.Text.RegularExpressions;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The examples of the package's README, run; but for the first one, which a test of the package itself runs.</summary>
[Collection(SharedService.Name)]
public sealed class ReadmeTests(BrittleService service)
{
    [Fact]
    public async Task A_program_gets_its_parts_and_tells_whether_the_service_is_there()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging();

        builder.Services.AddLockService(options => options.Url = new Uri("http://localhost:8080"));
        builder.Services.AddHealthChecks().AddCheck<LockServiceHealthCheck>("lockservice");

        builder.Services.Configure<LockServiceOptions>(options => options.Url = service.Address);
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        HealthCheckService health = services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);

        service.Link.Refuse();
        service.Link.Cut();
        HealthReport away = await health.CheckHealthAsync();
        service.Link.Admit();
        Assert.Equal(HealthStatus.Unhealthy, away.Status);
    }

    [Fact]
    public async Task Settings_configure_the_client_and_handlers_see_its_requests()
    {
        IConfigurationRoot settings = new ConfigurationBuilder()
            .AddInMemoryCollection([
                new("LockService:Url", "http://127.0.0.1:1"),
                new("LockService:OtherUrls:0", service.Address.ToString()),
                new("LockService:Owner", "billing-7"),
            ])
            .Build();
        var seen = new SeenHosts();
        var builder = new ServiceCollection();
        builder.Configure<LockServiceOptions>(settings.GetSection("LockService"));
        builder.AddLockService().AddHttpClient(LockServiceRegistration.HttpClientName).AddHttpMessageHandler(() => seen);
        await using ServiceProvider services = builder.BuildServiceProvider();

        await using LockHandle held = await services.GetRequiredService<Locks>().AcquireAsync("configured");

        Assert.Equal("billing-7", Assert.Single((await services.GetRequiredService<Locks>().GetAsync("configured")).Holders).Owner);
        Assert.Equal([1, service.Address.Port], seen.Ports.Take(2));
    }

    [Fact]
    public async Task A_test_plays_the_loss_of_a_lock_without_a_service()
    {
        using var loss = new CancellationTokenSource();
        var writer = new ReportWriter(new FakeLocks(new LockHandle("report", fencingToken: 7, lost: loss.Token)));
        Assert.Equal("with 7", await writer.WriteAsync());
        await loss.CancelAsync(); // What does your program do when it loses the lock?

        await Assert.ThrowsAsync<LeaseLostException>(writer.WriteAsync);
    }

    [Fact]
    public async Task The_examples_of_the_readme_are_those_of_these_tests()
    {
        string readme = await File.ReadAllTextAsync(Repository.File("src/LockService.Client/README.md"));
        string tests = Flush(await File.ReadAllTextAsync(Repository.File("tests/LockService.Client.Tests/ReadmeTests.cs")));

        string[] examples =
        [
            .. Regex
                .Matches(readme, "```csharp\n(.*?)```", RegexOptions.Singleline)
                .Skip(1)
                .SelectMany(block => Flush(block.Groups[1].Value).Split('\n')),
        ];

        Assert.NotEmpty(examples);
        Assert.All(examples, line => Assert.Contains(line, tests, StringComparison.Ordinal));
    }

    private static string Flush(string code) => string.Join('\n', code.Split('\n').Select(line => line.Trim()));

    private sealed class ReportWriter(Locks locks)
    {
        internal async Task<string> WriteAsync()
        {
            await using LockHandle handle = await locks.AcquireAsync("report");
            handle.ThrowIfLost();
            return $"with {handle.FencingToken}";
        }
    }

    private sealed class FakeLocks(LockHandle handle) : Locks
    {
        public override Task<LockHandle> AcquireAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
            Task.FromResult(handle);
    }

    private sealed class SeenHosts : DelegatingHandler
    {
        internal System.Collections.Concurrent.ConcurrentQueue<int> Ports { get; } = new();

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Ports.Enqueue(request.RequestUri!.Port);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
