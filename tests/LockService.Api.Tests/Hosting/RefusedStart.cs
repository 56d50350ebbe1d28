using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>A service that does not start, as its operator sees it.</summary>
internal static class RefusedStart
{
    /// <param name="arguments">Those without dashes are variables of its environment.</param>
    /// <returns>What it says, which has no stack trace.</returns>
    internal static async Task<string[]> FailAsync(params string[] arguments)
    {
        ILookup<bool, string> isOption = arguments.ToLookup(argument => argument.StartsWith("--", StringComparison.Ordinal));
        (int exitCode, string output, string errors) = await ServiceCommand.RunAsync(isOption[false], isOption[true]);

        Assert.Equal(1, exitCode);
        Assert.DoesNotContain("   at ", errors + output, StringComparison.Ordinal);
        return errors.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
