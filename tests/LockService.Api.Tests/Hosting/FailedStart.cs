using Xunit;

namespace LockService.Api.Tests.Hosting;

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
        return errors.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
