using LockService.Api.Hosting;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>Runs the service in a configuration in which it must fail to start.</summary>
internal static class FailedStart
{
    /// <param name="arguments">Command-line arguments. Those without leading dashes become environment variables.</param>
    /// <returns>The error lines, which are checked to contain no stack trace.</returns>
    internal static async Task<string[]> FailAsync(params string[] arguments)
    {
        ILookup<bool, string> isOption = arguments.ToLookup(argument => argument.StartsWith("--", StringComparison.Ordinal));
        (int exitCode, string output, string errors) = await ServiceCommand.RunAsync(isOption[false], isOption[true]);

        Assert.Equal(1, exitCode);
        Assert.DoesNotContain("   at ", errors + output, StringComparison.Ordinal);
        return errors.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>A much cheaper <see cref="FailAsync"/>, for tests of the error rather than of how the process reports it.</summary>
    /// <param name="setting">A command-line argument.</param>
    /// <returns>The only error.</returns>
    internal static async Task<string> FailInProcessAsync(string setting)
    {
        string[] arguments = ["--urls=http://127.0.0.1:0", "--LockService:DrainDelayMs=0", setting];
        WebApplicationBuilder builder = ServiceDefaults.CreateBuilder([.. arguments, "--environment=Production"]);
        ServiceFactory.IgnoreEnvironment(builder.Configuration);
        builder.Configuration["Logging:LogLevel:Default"] = nameof(LogLevel.None);
        StartupException failure = await Assert.ThrowsAsync<StartupException>(async () =>
        {
            await using WebApplication app = Program.Build(builder, arguments);
            await Eventually.CompletesAsync("the service stops", app.RunWithShutdownDeadlineAsync());
        });
        return Assert.Single(failure.Errors);
    }
}
