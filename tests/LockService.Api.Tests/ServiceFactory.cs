using LockService.Api.Settings;
using LockService.Testing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Hosting;

namespace LockService.Api.Tests;

/// <summary>Runs the service's <c>Program</c> in the test process, with <see cref="TestService.PatientStoreDeadlineMs"/>.</summary>
/// <param name="configure">Adds or overrides settings, or replaces services.</param>
internal sealed class ServiceFactory(Action<IWebHostBuilder> configure) : WebApplicationFactory<ServerOptions>
{
    protected override void ConfigureWebHost(IWebHostBuilder builder)
    {
        builder.UseEnvironment(Environments.Production).UseSetting("LockService:DrainDelayMs", "0");
        builder.UseSetting("LockService:StoreDeadlineMs", TestService.PatientStoreDeadlineMs);
        builder.ConfigureAppConfiguration(IgnoreEnvironment);
        configure(builder);
    }

    /// <summary>The service would reject the tests' own variables, such as <c>LOCKSERVICE_SEED</c>, as misspelled settings.</summary>
    internal static void IgnoreEnvironment(IConfigurationBuilder configuration)
    {
        foreach (var source in configuration.Sources.OfType<EnvironmentVariablesConfigurationSource>().ToArray())
        {
            configuration.Sources.Remove(source);
        }
    }
}
