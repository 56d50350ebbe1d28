using System.Text.RegularExpressions;
using LockService.Api.Hosting;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

public sealed partial class ServiceRunnerTests
{
    [Fact]
    public async Task Bug_in_a_running_service_is_logged_with_its_stack_trace_and_not_as_a_configuration_error()
    {
        string[] arguments = ["--urls=http://127.0.0.1:0", "--LockService:Store=memory", "--LockService:DrainDelayMs=0"];
        WebApplicationBuilder builder = ServiceDefaults.CreateBuilder([.. arguments, "--environment=Production"]);
        ServiceFactory.IgnoreEnvironment(builder.Configuration);
        builder.Configuration["Logging:Console:LogLevel:Default"] = nameof(LogLevel.None);
        builder.Services.AddHostedService<Buggy>();
        await using WebApplication app = Program.Build(builder, arguments);
        var log = new FakeLogCollector();
        app.Services.GetRequiredService<ILoggerFactory>().AddProvider(new FakeLoggerProvider(log));

        Assert.Equal(1, await Eventually.CompletesAsync("the service stops", app.RunWithShutdownDeadlineAsync()));

        Assert.Contains(nameof(Buggy), $"{Assert.Single(log.GetSnapshot(), line => line.Level == LogLevel.Critical).Exception}");
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Every_test_variable_in_the_sources_causes_a_warning()
    {
        string[] variables = [$"TEST_LOCKSERVICE_STORE_PORT={FreePort.Next()}", "TEST_LOCKSERVICE_PAGE_ENTRIES=2"];
        IEnumerable<string> inSources = Directory
            .EnumerateFiles(Repository.File("src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => TestVariable().Matches(File.ReadAllText(file)))
            .Select(match => match.Value);
        Assert.Equal(variables.Select(variable => variable.Split('=')[0]).ToHashSet(), inSources.ToHashSet());

        await using ServiceProcess service = await ServiceProcess.StartPatientAsync("", variables, ["--LockService:Store=memory"]);
        await Eventually.TrueAsync("the start is logged", () => service.Log.Contains("Now listening", StringComparison.Ordinal));

        Assert.All(variables, variable => Assert.Contains($"{variable} is only for", service.Log, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"\bTEST_[A-Z_]+")]
    private static partial Regex TestVariable();

    private sealed class Buggy(IHostApplicationLifetime lifetime) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, lifetime.ApplicationStarted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new InvalidOperationException("Sequence contains no elements");
        }
    }
}
