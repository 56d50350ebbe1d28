using LockService.Api.Hosting;
using LockService.EmbeddedStore;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static LockService.Api.Tests.FailedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>Errors and warnings for a data directory that is in use, damaged, unwritable or not persistent.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Second_instance_cannot_open_the_same_directory()
    {
        using var first = new EmbeddedServer(new() { Directory = _directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);

        string line = Assert.Single(await FailAsync("--urls=http://127.0.0.1:0", $"--LockService:DataDirectory={_directory}"));

        Assert.StartsWith(
            $"lockservice: LockService:DataDirectory: The directory {_directory} is in use by another process.",
            line,
            StringComparison.Ordinal
        );
    }

    /// <summary>The path's first directory does not exist, so it is on the root file system of every machine.</summary>
    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("")]
    [InlineData("/store/")]
    public void RequireVolume_rejects_a_new_store_on_the_root_file_system(string below)
    {
        string data = $"/lockservice-{Guid.NewGuid():n}";

        string line = Assert.Single(
            TestSettings.ErrorsOf(["--LockService:RequireVolume=true", $"--LockService:DataDirectory={data}{below}"])
        );

        Assert.Contains($"no volume is mounted at {data}", line, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public void RequireVolume_judges_a_symbolic_link_by_its_target()
    {
        string toRoot = Directory.CreateSymbolicLink($"/dev/shm/lockservice-{Guid.NewGuid():n}", "/").FullName;
        string toMount = Directory.CreateSymbolicLink(Path.Combine(_directory, "link"), "/dev/shm").FullName;
        string[] ofRoot = [.. TestSettings.ErrorsOf(["--LockService:RequireVolume=true", $"--LockService:DataDirectory={toRoot}/new"])];
        Directory.Delete(toRoot);

        Assert.Contains("no volume is mounted", Assert.Single(ofRoot), StringComparison.Ordinal);
        Assert.Empty(TestSettings.ErrorsOf(["--LockService:RequireVolume=true", $"--LockService:DataDirectory={toMount}/new/store"]));
    }

    [Fact]
    public void RequireVolume_accepts_an_existing_store()
    {
        new EmbeddedServer(new() { Directory = _directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance).Dispose();

        Assert.Empty(TestSettings.ErrorsOf(["--LockService:RequireVolume=true", $"--LockService:DataDirectory={_directory}"]));
    }

    [Fact]
    public async Task Damaged_store_is_not_replaced_with_an_empty_one()
    {
        string file = Path.Combine(_directory, "map.db");
        string content = new('x', 10_000);
        new EmbeddedServer(new() { Directory = _directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance).Dispose();
        await File.WriteAllTextAsync(file, content);

        string line = await FailInProcessAsync($"--LockService:DataDirectory={_directory}");

        Assert.StartsWith($"LockService:DataDirectory: {file} is damaged: ", line, StringComparison.Ordinal);
        Assert.Contains("lockctl restore", line, StringComparison.Ordinal);
        Assert.Equal(content, await File.ReadAllTextAsync(file));
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("pwrite64")]
    [InlineData("fsync,fdatasync")]
    public async Task Disk_error_while_the_write_ahead_log_is_turned_on_fails_only_that_start(string calls)
    {
        string data = Path.Combine(_directory, "data");
        string[] failingDisk =
        [
            "timeout",
            "60",
            "strace",
            "-f",
            "-o",
            "/dev/null",
            "-P",
            $"{data}/map.db",
            $"--inject={calls}:error=EIO:when=1",
        ];

        ServiceCommand first = await ServiceCommand.RunAsync(
            failingDisk,
            "--urls=http://127.0.0.1:0",
            $"--LockService:DataDirectory={data}"
        );

        Assert.Contains("disk I/O error", first.Errors, StringComparison.Ordinal);
        for (int start = 0; start < 2; start++)
        {
            new EmbeddedServer(new() { Directory = data }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance).Dispose();
        }
    }

    [Fact]
    [Trait("Category", "Integration")]
    public void Permission_error_names_the_uid_of_a_user_without_a_name() =>
        Assert.Matches(
            "^the user with uid [0-9]+ cannot write to /data",
            CoordinationHost.CannotWrite("/data", new UnauthorizedAccessException(), userName: "")
        );

    [Fact]
    public void Error_for_a_read_only_file_system_does_not_blame_the_user() =>
        Assert.Matches(
            "^the service .* file system is read-only.* ReadWritePaths",
            CoordinationHost.CannotWrite("/data", new IOException("", hresult: 30), "app")
        );

    /// <summary>The deployment tests check the corresponding warning for a container without a volume (<c>image.sh</c>).</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task Directory_in_memory_causes_a_warning()
    {
        await using SmallDisk disk = await SmallDisk.AcquireAsync();
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            "",
            disk.Wrapper,
            [$"--LockService:DataDirectory={disk.Path}/data"]
        );

        await Eventually.TrueAsync("the warning is logged", () => service.Log.Contains("will be lost", StringComparison.Ordinal));
        string line = Assert.Single(service.Log.Split('\n'), line => line.Contains("will be lost", StringComparison.Ordinal));

        Assert.Contains("\"LogLevel\":\"Warning\"", line, StringComparison.Ordinal);
        Assert.Contains("lost when the machine restarts, because the directory is in memory", line, StringComparison.Ordinal);
    }
}
