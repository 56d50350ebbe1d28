using System.Diagnostics;
using LockService.Testing;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

// The tests share one container engine, and a concurrent build would starve a rolling update of CPU.
[assembly: Parallelization(Mode = ParallelMode.None)]

namespace LockService.Integration.Tests.Deploy;

/// <summary>
/// Runs bash commands in an empty directory, after <c>Scripts/common.sh</c>. Their processes are killed when the test ends, even if it crashes.
/// </summary>
internal sealed class Shell : IAsyncDisposable
{
    /// <summary>
    /// Prints the exit code of the commands. When the pipe from the test process closes, kills their process group and removes their directory.
    /// </summary>
    private const string Watchdog = """
        set -m
        {
          { bash -c "$@" < /dev/null &> output; echo $?; } &
          read -r _
          kill -KILL -- -$BASHPID
        } <&0 &
        set +m
        wait
        rm -rf "$0"
        """;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-deploy-");
    private readonly Process _process;

    internal Shell(string commands, params string[] arguments)
    {
        string common = Repository.File("tests/integration/LockService.Integration.Tests/Deploy/Scripts/common.sh");
        var start = new ProcessStartInfo("bash", ["-c", Watchdog, _directory.FullName, $"source \"$0\"\n{commands}", common, .. arguments])
        {
            WorkingDirectory = _directory.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        ServiceProcess.HideTestVariables(start);
        start.Environment["SERVICE"] = ServiceProcess.Executable;
        start.Environment["AS_USER"] = string.Join(' ', OrdinaryUser.Prefix);
        start.Environment["PORT"] = $"{FreePort.Next()}";
        start.Environment["OTHER_PORT"] = $"{FreePort.Next()}";
        File.WriteAllText(OutputFile, "");
        _process = Process.Start(start)!;
    }

    /// <summary>The output so far.</summary>
    internal string[] Output => File.ReadAllLines(OutputFile);

    private string OutputFile => Path.Combine(_directory.FullName, "output");

    /// <summary>Runs a script in <c>Scripts</c>, which must succeed. Output lines that start with "Figure: " are reported.</summary>
    internal static async Task RunAsync(string script, params string[] arguments)
    {
        await using var shell = new Shell($"source \"$SCRIPTS/{script}\"", arguments);
        string? exitCode = await Eventually.CompletesAsync(
            $"{script} ends",
            shell._process.StandardOutput.ReadLineAsync(),
            TimeSpan.FromHours(1)
        );
        Assert.True(exitCode == "0", string.Join('\n', shell.Output.TakeLast(200)));
        Report(shell.Output.Where(line => line.StartsWith("Figure: ", StringComparison.Ordinal)));
    }

    /// <summary>Adds lines to the report that <c>tests/run.sh</c> prints at the end.</summary>
    internal static void Report(params IEnumerable<string> lines) =>
        File.AppendAllLines(
            Path.Combine(Directory.CreateDirectory(Repository.File("artifacts/test-results")).FullName, "deploy.txt"),
            lines
        );

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
