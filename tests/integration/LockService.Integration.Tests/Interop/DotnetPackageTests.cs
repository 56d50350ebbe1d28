using System.IO.Compression;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Tests the client's NuGet package as an outside project consumes it, from a local package feed.</summary>
public sealed class DotnetPackageTests : IDisposable
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net8.0</TargetFramework>
            <!-- Self-contained, so that it runs on the .NET 8 runtime even if that is not installed. -->
            <SelfContained>true</SelfContained>
            <ImplicitUsings>enable</ImplicitUsings>
            <RestoreAdditionalProjectSources>packages</RestoreAdditionalProjectSources>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="LockService.Client" Version="*" />
          </ItemGroup>
        </Project>
        """;

    private const string TestHostProject = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net10.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
            <InvariantGlobalization>true</InvariantGlobalization>
            <RestoreAdditionalProjectSources>packages</RestoreAdditionalProjectSources>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="LockService.TestHost" Version="*" />
          </ItemGroup>
        </Project>
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("lockservice-package-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Category", "Long")]
    public async Task Readme_example_holds_a_lock_in_a_new_NET_8_project()
    {
        await PackAsync("dotnet");
        Assert.Equal(2, Directory.GetFiles($"{_folder}/packages", "*.nupkg").Length);
        string readme = await ReadmeInPackageAsync();
        await File.WriteAllTextAsync($"{_folder}/Program.csproj", Project);
        await File.WriteAllTextAsync(
            $"{_folder}/Program.cs",
            Regex.Match(readme, "```csharp\n(.*?)```", RegexOptions.Singleline).Groups[1].Value
        );

        await RunAsync("dotnet", "build", _folder, "--output", $"{_folder}/out", "--nologo", "--verbosity", "quiet", "-nodeReuse:false");
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            "",
            $"--LockService:DataDirectory={_folder}/data"
        );
        await service.ReadyAsync();
        string printed = await RunAsync(
            $"LOCKSERVICE_URL={service.Address}",
            "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1",
            $"{_folder}/out/Program"
        );

        Assert.Matches(@"^Holding the lock with fencing token \d+\.\nInvoice 1\nEnqueued \S+\n$", printed);
        Assert.False(
            (await service.Http.GetStringAsync(new Uri("/v1/locks/report", UriKind.Relative))).Contains(
                "\"held\":true",
                StringComparison.Ordinal
            )
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Test_host_runs_in_a_new_project_and_ignores_the_settings_of_that_project()
    {
        await PackAsync("dotnet-testhost");
        foreach (string file in Directory.GetFiles($"{_folder}/packages", "*.nupkg"))
        {
            await using ZipArchive package = await ZipFile.OpenReadAsync(file);
            Assert.True(package.GetEntry("LICENSE") is not null, $"{file} has no license.");
        }

        await File.WriteAllTextAsync($"{_folder}/Program.csproj", TestHostProject);
        await File.WriteAllTextAsync(
            $"{_folder}/Program.cs",
            """
            using var service = new LockService.TestHost.LockServiceTestHost();
            await using var client = service.CreateClient();
            Console.WriteLine((await client.Counters.IncrementAsync("a")).Value);
            """
        );
        await RunAsync("dotnet", "build", _folder, "--output", $"{_folder}/out", "--nologo", "--verbosity", "quiet", "-nodeReuse:false");
        await File.WriteAllTextAsync($"{_folder}/out/appsettings.json", """{ "LockService": { "Url": "http://production" } }""");

        Assert.Equal("1\n", await RunAsync("LOCKSERVICE_OF_THE_APPLICATION=1", "dotnet", $"{_folder}/out/Program.dll"));
    }

    [Theory]
    [InlineData("", "false")]
    [InlineData("true", "true")]
    public async Task Warnings_fail_only_the_build_that_CI_runs(string runAnalyzers, string expected)
    {
        string project = Repository.File("src/LockService.Api");
        string value = await RunAsync(
            "dotnet",
            "msbuild",
            project,
            $"-p:RunAnalyzers={runAnalyzers}",
            "-getProperty:TreatWarningsAsErrors"
        );

        Assert.Equal(expected, value.Trim());
    }

    /// <summary>Builds in a copy of the repository, so that the binaries that other tests are running stay untouched.</summary>
    private Task<string> PackAsync(string part)
    {
        const string script = """
            copy=$(mktemp -d)
            trap 'rm -rf "$copy"' EXIT
            tar -C "$0" --exclude=./artifacts --exclude=./.git --exclude=./clients -c . | tar -C "$copy" -x
            "$copy/deploy/package.sh" --to "$1" "$2"
            """;
        return Tool.RunAsync("sh", "-ec", script, Repository.File("."), $"{_folder}/packages", part);
    }

    private async Task<string> ReadmeInPackageAsync()
    {
        using ZipArchive package = ZipFile.OpenRead(Directory.GetFiles($"{_folder}/packages", "LockService.Client.*.nupkg").Single());
        using var readme = new StreamReader(package.GetEntry("README.md")!.Open());
        return await readme.ReadToEndAsync();
    }

    /// <summary>
    /// Runs a command with an empty NuGet cache, because the machine's cache may hold a stale package of the same version. The machine's
    /// cache is still the fallback for other packages.
    /// </summary>
    private Task<string> RunAsync(params string[] command)
    {
        string kept = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        return Tool.RunAsync("env", [$"NUGET_PACKAGES={_folder}/installed", $"NUGET_FALLBACK_PACKAGES={kept}", .. command]);
    }
}
