using LockService.Testing;
using Xunit;
using static LockService.Api.Tests.Hosting.RefusedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>Whoever starts the service on a directory that will not keep its state, or not for it alone, is told so.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Two_instances_do_not_run_on_one_directory()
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
    public async Task A_damaged_state_is_not_begun_anew()
    {
        string file = Path.Combine(_directory, "map.db");
        string content = new('x', 10_000);
        await File.WriteAllTextAsync(file, content);

        string line = Assert.Single(await FailAsync("--urls=http://127.0.0.1:0", $"--LockService:DataDirectory={_directory}"));

        Assert.StartsWith(
            $"lockservice: LockService:DataDirectory: {file} is damaged: file is not a database. Start on a backup",
            line,
            StringComparison.Ordinal
        );
        Assert.Equal(content, await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task A_user_without_a_name_who_may_not_write_is_told_by_its_number()
    {
        ServiceCommand start = await ServiceCommand.RunAsync(
            ["unshare", "--map-user=54321"],
            "--LockService:DataDirectory=/sys/lockservice"
        );

        Assert.Contains("the user with uid 54321 cannot write to /sys/lockservice.", start.Errors, StringComparison.Ordinal);
    }

    /// <summary>Only the service sees these file systems, so that nobody needs to be root.</summary>
    [Theory]
    [InlineData("gone after a restart, since it is in memory only", "mount -t tmpfs tmpfs $0")]
    [InlineData(
        "gone with this container, since no volume is mounted there",
        "mkdir $0/{lower,upper,work} && mount -t overlay overlay -o lowerdir=$0/lower,upperdir=$0/upper,workdir=$0/work $0"
    )]
    public async Task A_directory_that_ends_with_the_machine_or_the_container_is_warned_about(string expected, string mount)
    {
        string[] inside = ["unshare", "--map-root-user", "--mount", "bash", "-c", $"{mount} && exec \"$@\"", _directory];
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            inside,
            [$"--LockService:DataDirectory={_directory}/data"]
        );

        string line = Assert.Single(service.Log.Split('\n'), line => line.Contains("State is kept inside", StringComparison.Ordinal));

        Assert.Contains("\"LogLevel\":\"Warning\"", line, StringComparison.Ordinal);
        Assert.Contains(expected, line, StringComparison.Ordinal);
    }
}
