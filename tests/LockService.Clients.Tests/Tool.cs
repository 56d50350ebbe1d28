using System.Diagnostics;
using LockService.Testing;

namespace LockService.Clients.Tests;

/// <summary>
/// The tools that read the contract. They run in the folder <c>Clients</c> that the build puts beside the tests: what they install, generate and
/// compile stays there.
/// </summary>
internal static class Tool
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(5);

    private static readonly string s_folder = Path.Combine(AppContext.BaseDirectory, "Clients");

    private static readonly Dictionary<string, string> s_silence = new()
    {
        ["KIOTA_CLI_TELEMETRY_OPTOUT"] = "true",
        ["KIOTA_OFFLINE_ENABLED"] = "true",
        ["KIOTA_TUTORIAL_ENABLED"] = "false",
        ["REDOCLY_TELEMETRY"] = "off",
        ["REDOCLY_SUPPRESS_UPDATE_NOTICE"] = "true",
    };

    private static readonly Lazy<Task> s_dotnetTools = new(() => RunAsync("dotnet", "tool", "restore"));

    private static readonly Lazy<Task> s_packages = new(InstallPackagesAsync);

    /// <summary>Runs a tool of <c>dotnet-tools.json</c>.</summary>
    internal static async Task RunDotnetToolAsync(params string[] command)
    {
        await s_dotnetTools.Value;
        await RunAsync("dotnet", command);
    }

    /// <summary>Runs a tool of <c>package.json</c>.</summary>
    internal static async Task RunPackageAsync(string name, params string[] arguments)
    {
        await s_packages.Value;
        await RunAsync(Path.Combine(s_folder, "node_modules", ".bin", name), arguments);
    }

    /// <summary>Runs any program.</summary>
    /// <returns>What it printed.</returns>
    /// <exception cref="InvalidOperationException">It failed; the message has what it printed.</exception>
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
                $"{command} ends",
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

    /// <summary>Once for each lock file. npm writes its own list of what it has installed when it is done.</summary>
    private static async Task InstallPackagesAsync()
    {
        var installed = new FileInfo(Path.Combine(s_folder, "node_modules", ".package-lock.json"));
        if (!installed.Exists || installed.LastWriteTimeUtc < File.GetLastWriteTimeUtc(Path.Combine(s_folder, "package-lock.json")))
        {
            await RunAsync("npm", "ci");
        }
    }
}
