using System.Diagnostics;
using LockService.Testing;

namespace LockService.Integration.Tests.Interop;

/// <summary>
/// Runs external tools in the <c>Interop/Clients</c> folder of the test output, so that the files that they install, generate and compile stay out
/// of the source tree.
/// </summary>
internal static class Tool
{
    /// <summary>Only stops a tool that hangs. It is shorter than the hang timeout in tests/run.sh, so that the failure names the tool.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(13);

    private static readonly string s_folder = Path.Combine(AppContext.BaseDirectory, "Interop", "Clients");

    private static readonly Dictionary<string, string> s_silence = new()
    {
        ["KIOTA_CLI_TELEMETRY_OPTOUT"] = "true",
        ["KIOTA_OFFLINE_ENABLED"] = "true",
        ["KIOTA_TUTORIAL_ENABLED"] = "false",
        ["POWERSHELL_TELEMETRY_OPTOUT"] = "true",
        ["POWERSHELL_UPDATECHECK"] = "Off",
        ["REDOCLY_TELEMETRY"] = "off",
        ["REDOCLY_SUPPRESS_UPDATE_NOTICE"] = "true",
    };

    private static readonly Lazy<Task> s_dotnetTools = new(() => RunAsync("dotnet", "tool", "restore"));

    private static readonly Lazy<Task> s_packages = new(InstallPackagesAsync);

    /// <summary>The variable with which a client's own tests start the service. The long deadline only keeps a busy machine from causing retries.</summary>
    internal static string ServiceCommand { get; } =
        $"LOCKSERVICE_TEST_COMMAND={string.Join(' ', OrdinaryUser.Prefix)} '{ServiceProcess.Executable}' --LockService:StoreDeadlineMs=60000";

    /// <summary>Runs a tool listed in <c>dotnet-tools.json</c>. They roll forward, because PowerShell and Kiota ask for .NET 10.</summary>
    internal static async Task<string> RunDotnetToolAsync(params string[] command)
    {
        await s_dotnetTools.Value;
        return await RunAsync("env", ["DOTNET_ROLL_FORWARD=Major", "dotnet", .. command]);
    }

    /// <summary>Runs a tool listed in <c>package.json</c>.</summary>
    internal static async Task RunPackageAsync(string name, params string[] arguments)
    {
        await s_packages.Value;
        await RunAsync(Path.Combine(s_folder, "node_modules", ".bin", name), arguments);
    }

    /// <summary>Runs a Node.js script that imports packages listed in <c>package.json</c>.</summary>
    internal static async Task RunScriptAsync(params string[] command)
    {
        await s_packages.Value;
        await RunAsync("node", command);
    }

    /// <summary>Runs a program and waits for it to exit.</summary>
    /// <returns>The program's standard output.</returns>
    /// <exception cref="InvalidOperationException">The exit code was not 0. The message includes the program's output.</exception>
    internal static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = s_folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in s_silence)
        {
            start.Environment[name] = value;
        }

        string command = $"{Path.GetFileName(program)} {string.Join(' ', arguments)}";
        using Process process = Process.Start(start)!;
        try
        {
            string[] printed = await Eventually.CompletesAsync(
                $"{command} exits",
                Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()),
                s_limit
            );
            await process.WaitForExitAsync();
            return process.ExitCode == 0
                ? printed[0]
                : throw new InvalidOperationException($"{command} failed with exit code {process.ExitCode}:\n{string.Concat(printed)}");
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    /// <summary>Runs <c>npm ci</c>, unless npm's record of a completed installation is at least as new as the lock file.</summary>
    private static async Task InstallPackagesAsync()
    {
        var installed = new FileInfo(Path.Combine(s_folder, "node_modules", ".package-lock.json"));
        if (!installed.Exists || installed.LastWriteTimeUtc < File.GetLastWriteTimeUtc(Path.Combine(s_folder, "package-lock.json")))
        {
            await RunAsync("npm", "ci");
        }
    }
}
