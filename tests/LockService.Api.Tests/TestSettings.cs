using LockService.Api.Hosting;
using LockService.Api.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>Binds and validates settings as the service does at start-up, without starting it.</summary>
internal static class TestSettings
{
    /// <param name="args">The command line.</param>
    /// <param name="environment">Environment variables as <c>NAME=value</c>. The real environment is ignored.</param>
    /// <returns>Services from which the options can be resolved.</returns>
    internal static IServiceProvider Load(string[] args, params string[] environment)
    {
        IConfiguration configuration = new ConfigurationBuilder().Add(new FakeEnvironment(environment)).AddCommandLine(args).Build();
        ServiceProvider services = new ServiceCollection().AddSingleton(configuration).AddSettings(args).BuildServiceProvider();
        services.ValidateSettings();
        return services;
    }

    /// <returns>The lines that the service would print; none if the settings are valid.</returns>
    internal static IReadOnlyList<string> ErrorsOf(string[] args, params string[] environment) =>
        Record.Exception(() => Load(args, environment)) is { } thrown ? (StartupException.From(thrown) ?? throw thrown).Errors : [];

    /// <summary>Turns <c>Root=/a</c> into the argument <c>--LockService:Root=/a</c>.</summary>
    internal static string[] Arguments(params string[] settings) => [.. settings.Select(setting => $"--LockService:{setting}")];

    private sealed class FakeEnvironment(string[] variables) : EnvironmentVariablesConfigurationProvider, IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

        public override void Load()
        {
            foreach (string[] variable in variables.Select(variable => variable.Split('=', 2)))
            {
                Set(variable[0].Replace("__", ":", StringComparison.Ordinal), variable[1]);
            }
        }
    }
}
