using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>The client for Python, with Debian's Python: another one on the PATH does not see Debian's packages.</summary>
public sealed class PythonClientTests
{
    private const string Python = "/usr/bin/python3";

    [Fact]
    public Task It_passes_its_own_tests() =>
        RunAsync(
            $"LOCKSERVICE_TEST_COMMAND=dotnet '{ServiceProcess.BuiltAssembly}' --LockService:StoreDeadlineMs=60000",
            "PYTHONPATH=src",
            Python,
            "-m",
            "unittest"
        );

    [Fact]
    public Task Its_types_are_right() => RunAsync("/usr/bin/mypy");

    [Fact]
    public async Task It_can_be_installed_without_any_other_package()
    {
        await RunAsync(Python, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--upgrade", "--target", "installed", ".");

        Assert.Equal(
            "True\n",
            await RunAsync(
                "PYTHONPATH=installed",
                Python,
                "-c",
                "import lockservice, pathlib; print(pathlib.Path(lockservice.__file__).with_name('py.typed').exists())"
            )
        );
    }

    /// <param name="command">Variables of the environment, and then a command.</param>
    private static Task<string> RunAsync(params string[] command) => Tool.RunAsync("env", ["--chdir=python", .. command]);
}
