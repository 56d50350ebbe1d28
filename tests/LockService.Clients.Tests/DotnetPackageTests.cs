using System.IO.Compression;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>The package for .NET, as programs have it that are not in this repository: from a folder of files.</summary>
public sealed class DotnetPackageTests : IDisposable
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net8.0</TargetFramework>
            <!-- So it runs on .NET 8 itself, which the machine need not have. -->
            <SelfContained>true</SelfContained>
            <ImplicitUsings>enable</ImplicitUsings>
            <RestoreAdditionalProjectSources>packages</RestoreAdditionalProjectSources>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="LockService.Client" Version="*" />
          </ItemGroup>
        </Project>
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("lockservice-package-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_new_program_for_NET_8_holds_a_lock_with_the_lines_of_the_readme()
    {
        // What is compiled for the package is kept apart: it is not what the other tests run. They have compiled it for .NET 10.
        await Tool.RunAsync(
            "dotnet",
            "pack",
            Repository.File("src/LockService.Client"),
            "--output",
            $"{_folder}/packages",
            "--nologo",
            "--verbosity",
            "quiet",
            "-nodeReuse:false",
            "-p:TargetFrameworks=net8.0",
            "-p:RunAnalyzers=false",
            $"-p:ArtifactsPath={Repository.File("artifacts/package")}"
        );
        string readme = await ReadmeInPackageAsync();
        await File.WriteAllTextAsync($"{_folder}/Program.csproj", Project);
        await File.WriteAllTextAsync(
            $"{_folder}/Program.cs",
            Regex.Match(readme, "```csharp\n(.*?)```", RegexOptions.Singleline).Groups[1].Value
        );

        await RunAsync("dotnet", "build", _folder, "--output", $"{_folder}/out", "--nologo", "--verbosity", "quiet", "-nodeReuse:false");
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            $"--LockService:DataDirectory={_folder}/data"
        );
        await service.ReadyAsync();
        string printed = await RunAsync(
            $"LOCKSERVICE_URL={service.Address}",
            "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1",
            $"{_folder}/out/Program"
        );

        Assert.Matches(@"^(Part \d is written with token \d+\.\n){3}$", printed);
        Assert.False(
            (await service.Http.GetStringAsync(new Uri("/v1/locks/report", UriKind.Relative))).Contains(
                "\"held\":true",
                StringComparison.Ordinal
            )
        );
    }

    private async Task<string> ReadmeInPackageAsync()
    {
        using ZipArchive package = ZipFile.OpenRead(Directory.GetFiles($"{_folder}/packages", "*.nupkg").Single());
        using var readme = new StreamReader(package.GetEntry("README.md")!.Open());
        return await readme.ReadToEndAsync();
    }

    /// <summary>An earlier package of the same version may be among those that this machine keeps. So this one is installed elsewhere, and only the others are taken from there.</summary>
    private Task<string> RunAsync(params string[] command)
    {
        string kept = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        return Tool.RunAsync("env", [$"NUGET_PACKAGES={_folder}/installed", $"NUGET_FALLBACK_PACKAGES={kept}", .. command]);
    }
}
