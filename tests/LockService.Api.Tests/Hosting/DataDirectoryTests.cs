using LockService.EmbeddedStore;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static LockService.Api.Tests.Hosting.FailedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>Errors and warnings for a data directory that is in use, damaged, unwritable or not persistent.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Second_instance_cannot_open_the_same_directory()
    {
        await using ServiceProcess first = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            $"--LockService:DataDirectory={_directory}"
        );

        string line = Assert.Single(await FailAsync("--urls=http://127.0.0.1:0", $"--LockService:DataDirectory={_directory}"));

        Assert.StartsWith(
            $"lockservice: LockService:DataDirectory: The directory {_directory} is in use by another process.",
            line,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Damaged_store_is_not_replaced_with_an_empty_one()
    {
        string file = Path.Combine(_directory, "map.db");
        string content = new('x', 10_000);
        new EmbeddedServer(new() { Directory = _directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance).Dispose();
        await File.WriteAllTextAsync(file, content);

        string line = Assert.Single(await FailAsync("--urls=http://127.0.0.1:0", $"--LockService:DataDirectory={_directory}"));

        Assert.StartsWith($"lockservice: LockService:DataDirectory: {file} is damaged: ", line, StringComparison.Ordinal);
        Assert.Contains("lockctl restore", line, StringComparison.Ordinal);
        Assert.Equal(content, await File.ReadAllTextAsync(file));
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Permission_error_names_the_uid_of_a_user_without_a_name()
    {
        ServiceCommand start = await ServiceCommand.RunAsync(
            ["unshare", "--map-user=54321"],
            "--LockService:DataDirectory=/sys/lockservice"
        );

        Assert.Contains("the user with uid 54321 cannot write to /sys/lockservice.", start.Errors, StringComparison.Ordinal);
    }

    /// <summary>The file systems are mounted in a private namespace, so the test does not need root.</summary>
    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("lost when the machine restarts, because the directory is in memory", "mount -t tmpfs tmpfs $0")]
    [InlineData(
        "lost when the container is removed, because no volume is mounted there",
        "mkdir $0/{lower,upper,work} && mount -t overlay overlay -o lowerdir=$0/lower,upperdir=$0/upper,workdir=$0/work $0"
    )]
    public async Task Non_persistent_directory_causes_a_warning(string expected, string mount)
    {
        string[] inside = ["unshare", "--map-root-user", "--mount", "bash", "-c", $"{mount} && exec \"$@\"", _directory];
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            inside,
            [$"--LockService:DataDirectory={_directory}/data"]
        );

        string line = Assert.Single(service.Log.Split('\n'), line => line.Contains("will be lost", StringComparison.Ordinal));

        Assert.Contains("\"LogLevel\":\"Warning\"", line, StringComparison.Ordinal);
        Assert.Contains(expected, line, StringComparison.Ordinal);
    }
}
