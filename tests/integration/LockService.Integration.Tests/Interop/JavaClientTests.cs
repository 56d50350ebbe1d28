using System.IO.Compression;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Tests <c>clients/java</c>. Maven runs offline, with Debian's plugins and libraries.</summary>
public sealed class JavaClientTests(ConformanceService service) : IClassFixture<ConformanceService>
{
    private const string FastStart = "MAVEN_OPTS=-XX:TieredStopAtLevel=1";

    private static readonly string s_maven = Repository.File("clients/java/mvn-debian.sh");

    [Fact]
    public Task Client_compiles_without_warnings_and_passes_its_own_tests() =>
        Tool.RunAsync(
            "env",
            FastStart,
            $"LOCKSERVICE_URL={service.Url}",
            s_maven,
            "--batch-mode",
            "--file=java",
            "-Dmaven.compiler.failOnWarning=true",
            $"-Dlockservice.repository={Repository.File(".")}",
            "-DfailIfNoTests",
            "test"
        );

    [Fact]
    public async Task Package_script_builds_the_jar_the_sources_and_the_Javadoc()
    {
        DirectoryInfo output = Directory.CreateTempSubdirectory("lockservice-java-");
        try
        {
            await Tool.RunAsync("env", FastStart, $"MVN={s_maven}", Repository.File("deploy/package.sh"), "--to", output.FullName, "java");

            foreach ((string jar, string extension) in new[] { ("*.?.jar", "class"), ("*-sources.jar", "java"), ("*-javadoc.jar", "html") })
            {
                await using ZipArchive archive = await ZipFile.OpenReadAsync(Assert.Single(output.GetFiles(jar)).FullName);
                Assert.Contains($"lockservice/LockServiceClient.{extension}", archive.Entries.Select(entry => entry.FullName));
                Assert.NotNull(archive.GetEntry("META-INF/LICENSE"));
            }
        }
        finally
        {
            output.Delete(recursive: true);
        }
    }
}
