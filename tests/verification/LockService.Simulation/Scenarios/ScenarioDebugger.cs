using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using LockService.Testing;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace LockService.Simulation.Scenarios;

/// <summary>
/// Runs one test's scenario in this process, without a worker and without a timeout, so that a debugger stops at its breakpoints. Virtual
/// time stands still while the debugger does.
/// </summary>
internal static class ScenarioDebugger
{
    internal const string Argument = "--scenario";

    private const string ProjectSuffix = ".Tests";

    /// <summary>Whether this process runs scenarios itself, instead of sending them to workers.</summary>
    internal static bool IsRunning { get; private set; }

    /// <summary>Returns the last lines of a scenario's failure message.</summary>
    internal static string Instructions(string test) =>
        "To debug it, put its name into the launch profile 'scenario' of LockService.Simulation. This command runs it alone:\n"
        + $"dotnet run --project tests/verification/LockService.Simulation --launch-profile scenario -- {Argument} {test}";

    /// <summary>Builds the test's project, and runs the test. A theory runs once for each row of its data.</summary>
    /// <param name="name">The test's full name: its namespace, class and method.</param>
    /// <returns>0 if the test passed, 1 if it failed, and 2 if it could not be started.</returns>
    internal static async Task<int> RunAsync(string name)
    {
        if (await FindAsync(name) is not { } test)
        {
            await Console.Error.WriteLineAsync($"Cannot load the test '{name}'. Write it as Namespace.Class.Method, without arguments.");
            return 2;
        }

        // A scenario's method only returns the task of Scenario.RunAsync.
        if (test.IsDefined(typeof(AsyncStateMachineAttribute)) || test.ReturnType != typeof(Task))
        {
            await Console.Error.WriteLineAsync($"'{name}' is not a scenario. Debug it as an ordinary test.");
            return 2;
        }

        IsRunning = true;
        // A scenario cannot use the fields of its class, so the constructor and its fixtures are not needed.
        object instance = RuntimeHelpers.GetUninitializedObject(test.ReflectedType!);
        foreach (object?[] arguments in await ArgumentsOfAsync(test))
        {
            Console.WriteLine($"{test.Name}({string.Join(", ", arguments)})");
            try
            {
                await (Task)test.Invoke(instance, arguments)!;
            }
            catch (XunitException e)
            {
                Console.WriteLine($"Failed. {e.Message}");
                return 1;
            }
        }

        Console.WriteLine("Passed.");
        return 0;
    }

    private static async Task<MethodInfo?> FindAsync(string name)
    {
        int endOfProject = name.IndexOf($"{ProjectSuffix}.", StringComparison.Ordinal);
        if (endOfProject < 0)
        {
            return null;
        }

        // The test projects reference this one, so building this program does not build them.
        string project = name[..endOfProject] + ProjectSuffix;
        string configuration = typeof(ScenarioDebugger).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        string[] arguments = ["build", Repository.File($"tests/{project}"), "--configuration", configuration, "--verbosity", "quiet"];
        using Process build = Process.Start("dotnet", arguments);
        await build.WaitForExitAsync();
        if (build.ExitCode != 0)
        {
            return null;
        }

        Assembly tests = Assembly.LoadFrom(Repository.File($"artifacts/bin/{project}/{configuration.ToLowerInvariant()}/{project}.dll"));
        int endOfClass = name.LastIndexOf('.');
        return tests.GetType(name[..endOfClass])?.GetMethod(name[(endOfClass + 1)..]);
    }

    private static async Task<List<object?[]>> ArgumentsOfAsync(MethodInfo test)
    {
        List<object?[]> rows = [];
        foreach (DataAttribute data in test.GetCustomAttributes<DataAttribute>())
        {
            (data as MemberDataAttribute)?.MemberType ??= test.ReflectedType;
            rows.AddRange((await data.GetData(test, new DisposalTracker())).Select(row => row.GetData()));
        }

        return rows.Count > 0
            ? rows
            :
            [
                [],
            ];
    }
}
