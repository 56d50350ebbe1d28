using LockService.Api.Audit;
using LockService.Api.Hosting;
using Microsoft.Extensions.Configuration.EnvironmentVariables;

namespace LockService.Api;

/// <summary>
/// Builds the service for <c>LockService.TestHost</c>, inside another application's test process. The test host calls it by name from
/// another load context, so its signature can use only the framework's types.
/// </summary>
internal static class TestHostEntryPoint
{
    private static readonly string[] s_arguments =
    [
        "--urls=http://127.0.0.1:0",
        "--environment=Production",
        "--applicationName=LockService.Api",
        "--LockService:Store=memory",
        "--LockService:DrainDelayMs=0",
        "--Logging:LogLevel:Default=Warning",
        $"--Logging:LogLevel:{AuditMiddleware.Category}=None",
        // OpenTelemetry listens to the whole process, and may need a newer DiagnosticSource than that process has.
        "--OTEL_SDK_DISABLED=true",
    ];

    /// <param name="settings">The settings by their full keys. Environment variables and files belong to the application, and are ignored.</param>
    public static WebApplication Build(IReadOnlyDictionary<string, string?> settings)
    {
        WebApplicationBuilder builder = ServiceDefaults.CreateBuilder(s_arguments);
        IList<IConfigurationSource> sources = builder.Configuration.Sources;
        foreach (IConfigurationSource source in sources.Where(IsOfApplication).ToArray())
        {
            sources.Remove(source);
        }

        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        return Program.Build(builder, args: []);
    }

    private static bool IsOfApplication(IConfigurationSource source) =>
        source is EnvironmentVariablesConfigurationSource or FileConfigurationSource;

    /// <summary>The default lifetime would intercept Ctrl+C and SIGTERM, which are meant for the test runner.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
