using System.Reflection;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>A local feed with the NuGet packages. As a fixture it packs the current build, which saves compiling the service again.</summary>
public sealed class DotnetPackages : IAsyncLifetime
{
    /// <summary>No published package and no stale copy in the machine's cache can take the place of this version.</summary>
    private const string Version = "PackageVersion=9999.0.0";

    private readonly string _folder = Directory.CreateTempSubdirectory("lockservice-feed-").FullName;

    internal string Feed => $"{_folder}/feed";

    public async ValueTask InitializeAsync()
    {
        string configuration = typeof(DotnetPackages).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        string properties = $"-p:NoBuild=true;{Version};Configuration={configuration};PackageOutputPath={Feed};NuspecOutputPath={_folder}/";
        foreach (string project in (string[])["Contracts", "Client", "TestHost"])
        {
            await Tool.RunAsync(
                "dotnet",
                "msbuild",
                Repository.File($"src/LockService.{project}"),
                "-t:Pack",
                properties,
                "-nodeReuse:false"
            );
        }
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Runs the release's script in a copy of the repository, because other tests use that script's build directory.</summary>
    internal Task PackAsReleasedAsync()
    {
        const string script = """
            mkdir "$1"
            tar -C "$0" --exclude=./artifacts --exclude=./.git --exclude=./clients -c . | tar -C "$1" -x
            "$1/deploy/package.sh" --to "$2" dotnet-testhost
            """;
        return Tool.RunAsync("env", Version, "sh", "-ec", script, Repository.File("."), $"{_folder}/copy", Feed);
    }

    /// <summary>Runs a command that can restore from this feed. It reads the machine's NuGet cache, but does not add to it.</summary>
    internal Task<string> RunAsync(params string[] command)
    {
        string cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        string[] environment =
        [
            $"NUGET_PACKAGES={_folder}/installed",
            $"NUGET_FALLBACK_PACKAGES={cache}",
            $"RestoreAdditionalProjectSources={Feed}",
            "MSBUILDDISABLENODEREUSE=1",
        ];
        return Tool.RunAsync("env", [.. environment, .. command]);
    }
}
