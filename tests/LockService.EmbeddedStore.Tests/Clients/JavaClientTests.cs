using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Clients;

/// <summary>Runs Curator's recipes and ZooKeeper's command-line client against the embedded store.</summary>
[Trait("Category", "Integration")]
public sealed class JavaClientTests(ZooKeeperFixture store) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Curator_lock_counter_queue_leader_and_cache_recipes_work() =>
        Assert.Equal(
            ["lock 100", "counter 100", "queue 25 true", "leader true", "cache true"],
            await RunAsync(Repository.File("tests/LockService.EmbeddedStore.Tests/Clients/CuratorRecipes.java"), store.Server.ConnectString)
        );

    [Fact]
    public async Task ZooKeeper_shell_can_create_get_and_list_znodes()
    {
        await ShellAsync("create", "/shell", "text");
        Assert.Contains("text", await ShellAsync("get", "/shell"));
        Assert.Contains(await ShellAsync("ls", "/"), line =>
            line.Contains("shell", StringComparison.Ordinal) && line.Contains("zookeeper", StringComparison.Ordinal)
        );
    }

    private Task<string[]> ShellAsync(params string[] command) =>
        RunAsync(["org.apache.zookeeper.ZooKeeperMain", "-server", store.Server.ConnectString, .. command]);

    /// <summary>Runs a Java program and returns the lines of its standard output.</summary>
    private static async Task<string[]> RunAsync(params string[] arguments)
    {
        using Process java = Process.Start(
            new ProcessStartInfo("java", ["-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", CuratorJars.ClassPath, .. arguments])
            {
                RedirectStandardOutput = true,
            }
        )!;
        string output = await Eventually.CompletesAsync(
            $"{arguments[0]} ends",
            java.StandardOutput.ReadToEndAsync(),
            TimeSpan.FromMinutes(3)
        );
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
