using System.Diagnostics;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

/// <summary>Checks the Promela models in <c>tests/verification/LockService.Model</c> with Spin.</summary>
[Trait("Category", "Integration")]
public sealed partial class ModelTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-model-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("counter")]
    [InlineData("lock")]
    public async Task No_interleaving_violates_a_property(string model)
    {
        string report = await VerifyAsync(model, optimization: "-O1");

        Assert.Contains("errors: 0", report, StringComparison.Ordinal);

        // Spin also reports no errors if it ran out of depth or memory, or if a mistake in the model makes a step impossible.
        Assert.DoesNotMatch("too small|Search not completed|out of memory", report);
        Assert.DoesNotMatch(UnreachedStep(), report);
    }

    [Theory]
    [InlineData("counter", "NO_QUORUM_READ", "fresh_reads")]
    [InlineData("counter", "NO_LATER_BARRIER", "fresh_reads")]
    [InlineData("counter", "NO_DIRECTORY_VERSION", "no_lost_update")]
    [InlineData("counter", "NO_DIRECTORY_FIRST", "no_lost_update")]
    [InlineData("counter", "NO_FENCE", "at_most_once")]
    [InlineData("counter", "NO_SEQUENCE_ZNODE", "at_most_once")]
    [InlineData("lock", "NO_CHILD_CHECK", "exclusion")]
    [InlineData("lock", "NO_LEASE_VERSION", "exclusion")]
    [InlineData("lock", "NO_MONOTONIC_TTL", "exclusion")]
    [InlineData("lock", "NO_NEW_NAME", "exclusion")]
    [InlineData("lock", "NO_SEND_TIME", "exclusion")]
    [InlineData("lock", "NO_ZXID_TOKEN", "increasing_tokens")]
    public async Task Property_is_violated_without_its_safeguard(string model, string safeguard, string property)
    {
        string report = await VerifyAsync(model, optimization: "-O0", $"-D{safeguard}");

        Assert.Contains($"assertion violated {property} ", report, StringComparison.Ordinal);
    }

    /// <summary>Generates the verifier, compiles it and runs it.</summary>
    /// <returns>The verifier's report.</returns>
    private async Task<string> VerifyAsync(string model, string optimization, params string[] definitions)
    {
        await RunAsync("spin", [.. definitions, "-a", Repository.File($"tests/verification/LockService.Model/{model}.pml")]);
        await RunAsync("gcc", optimization, "-w", "-DSAFETY", "-o", "pan", "pan.c");
        return await RunAsync(Path.Combine(_directory.FullName, "pan"), "-w22");
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                WorkingDirectory = _directory.FullName,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        string output = string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program}: {output}");
        return output;
    }

    /// <summary>A line of Spin's list of unreached steps, other than the end of a process that loops forever.</summary>
    [GeneratedRegex("""\.pml:\d+, state \d+, "(?!-end-")""")]
    private static partial Regex UnreachedStep();
}
