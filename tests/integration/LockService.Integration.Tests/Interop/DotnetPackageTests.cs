using System.IO.Compression;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Tests the NuGet packages as an outside project consumes them, from a local package feed.</summary>
public sealed class DotnetPackageTests(DotnetPackages packages) : IClassFixture<DotnetPackages>, IDisposable
{
    private const string TestHostProject = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net11.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
            <InvariantGlobalization>true</InvariantGlobalization>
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
    public async Task Released_test_host_depends_only_on_the_client()
    {
        await using var released = new DotnetPackages();
        await released.PackAsReleasedAsync();

        await AssertDependenciesAsync(released.Feed);
    }

    [Fact]
    public Task Test_host_depends_only_on_the_client() => AssertDependenciesAsync(packages.Feed);

    /// <summary>Null keeps the example's own version. OpenTelemetry has had only one major version, so these are early minor versions.</summary>
    [Theory]
    [InlineData(null, null)]
    [InlineData("9.0.6", "1.9.0")]
    [InlineData("6.6.2", "1.12.0", Traits = ["Category", "Long"])]
    public async Task Copy_of_the_example_passes_its_tests(string? swashbuckle, string? openTelemetry)
    {
        await Tool.RunAsync("cp", "-R", $"{Repository.File("examples/aspnetcore")}/.", _folder);
        SetExampleVersion("Swashbuckle", swashbuckle);
        SetExampleVersion("OpenTelemetry", openTelemetry);

        string printed = await packages.RunAsync("sh", "-c", "cd \"$0\" && dotnet test --project Shop.Tests --no-ansi", _folder);

        Assert.Contains("succeeded: 2", printed, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Example_passes_its_tests_in_a_clone_without_the_packages()
    {
        string printed = await Tool.RunAsync(
            "env",
            "MSBUILDDISABLENODEREUSE=1",
            "dotnet",
            "run",
            "--project",
            Repository.File("examples/aspnetcore/Shop.Tests"),
            "--artifacts-path",
            _folder,
            "--",
            "-noColor"
        );

        Assert.Contains("Total: 2, Errors: 0, Failed: 0, Skipped: 0", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Test_host_runs_in_a_new_project_and_ignores_the_settings_of_that_project()
    {
        await File.WriteAllTextAsync($"{_folder}/Program.csproj", TestHostProject);
        await File.WriteAllTextAsync(
            $"{_folder}/Program.cs",
            """
            using var service = new LockService.TestHost.LockServiceTestHost();
            await using var client = service.CreateClient();
            Console.WriteLine((await client.Counters.IncrementAsync("a")).Value);
            """
        );
        await packages.RunAsync(
            "dotnet",
            "build",
            _folder,
            "--output",
            $"{_folder}/out",
            "--nologo",
            "--verbosity",
            "quiet",
            "-nodeReuse:false"
        );
        Assert.False(File.Exists($"{_folder}/out/appsettings.json"));
        await File.WriteAllTextAsync($"{_folder}/out/appsettings.json", """{ "LockService": { "Url": "http://production" } }""");

        // The service would not start with any of these settings.
        string printed = await packages.RunAsync(
            "LOCKSERVICE_OF_THE_APPLICATION=1",
            "LockService__Url=http://production",
            "ASPNETCORE_URLS=https://127.0.0.1:1",
            "dotnet",
            $"{_folder}/out/Program.dll"
        );

        // A busy machine causes warnings: Kestrel's heartbeat is late, or the first increment misses the store deadline and is retried.
        string[] lines = printed.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal("1", Assert.Single(lines, line => !line.Contains("\"LogLevel\":\"Warning\"", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("", "false")]
    [InlineData("true", "true")]
    public async Task Warnings_fail_only_the_build_that_CI_runs(string runAnalyzers, string expected)
    {
        string project = Repository.File("src/LockService.Api");
        string value = await Tool.RunAsync(
            "dotnet",
            "msbuild",
            project,
            $"-p:RunAnalyzers={runAnalyzers}",
            "-getProperty:TreatWarningsAsErrors"
        );

        Assert.Equal(expected, value.Trim());
    }

    private static async Task AssertDependenciesAsync(string feed)
    {
        Dictionary<string, string?[]> dependencies = [];
        foreach (string file in Directory.GetFiles(feed, "*.nupkg"))
        {
            await using ZipArchive package = await ZipFile.OpenReadAsync(file);
            Assert.True(package.GetEntry("LICENSE") is not null, $"{file} has no license.");
            ZipArchiveEntry manifest = package.Entries.Single(entry => Path.GetExtension(entry.Name) == ".nuspec");
            await using Stream xml = await manifest.OpenAsync();
            IEnumerable<XElement> listed = XElement.Load(xml).Descendants().Where(element => element.Name.LocalName == "dependency");
            dependencies.Add(
                Path.GetFileNameWithoutExtension(manifest.Name),
                [.. listed.Select(element => element.Attribute("id")?.Value)]
            );
        }

        Assert.Equal(["LockService.Client", "LockService.Contracts", "LockService.TestHost"], dependencies.Keys.Order());
        Assert.Equal("LockService.Client", Assert.Single(dependencies["LockService.TestHost"]));
    }

    private void SetExampleVersion(string packagePrefix, string? version)
    {
        if (version is null)
        {
            return;
        }

        string project = $"{_folder}/Shop/Shop.csproj";
        string original = File.ReadAllText(project);
        string changed = Regex.Replace(original, $"(?<=Include=\"{packagePrefix}.*Version=\")[^\"]+", version);
        Assert.NotEqual(original, changed);
        File.WriteAllText(project, changed);
    }
}
