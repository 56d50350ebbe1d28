using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Commands;

/// <summary><c>lockctl run</c>: what becomes of the job, whatever becomes of the command.</summary>
[Collection(SharedService.Name)]
public sealed class RunCommandTests(BrittleService service) : IDisposable
{
    /// <summary>A child in the job's group, and one that has left it, both of which write for as long as they live.</summary>
    private const string StubbornJob = """
        trap '' TERM HUP INT
        beat() { while :; do echo "$1" >> "$0"; sleep 0.05; done; }
        beat group &
        setsid bash -c 'trap "" TERM HUP INT; while :; do echo stray >> "$0"; sleep 0.05; done' "$0" &
        wait
        """;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockctl-");

    private string Beats => Path.Combine(_directory.FullName, "beats");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task The_job_gets_its_token_and_passes_its_exit_code_through()
    {
        (int exitCode, string output, _) = await Lockctl.RunAsync(
            service.Address,
            "run",
            "report",
            "--",
            "sh",
            "-c",
            "echo $LOCKSERVICE_NAME $LOCKSERVICE_FENCING_TOKEN; exit 7"
        );

        string[] words = output.Split(' ');
        Assert.Equal(7, exitCode);
        Assert.Equal("report", words[0]);
        Assert.True(long.Parse(words[1], System.Globalization.CultureInfo.InvariantCulture) > 0);
    }

    [Fact]
    public async Task What_cannot_be_done_has_documented_exit_codes()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle? held = await client.Locks.TryAcquireAsync("taken");

        Assert.Equal(75, (await Lockctl.RunAsync(service.Address, "run", "taken", "--wait", "0", "--", "true")).ExitCode);
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, "run", "--what", "--", "true")).ExitCode);
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, "run", "not valid", "--", "true")).ExitCode);
        Assert.Equal(126, (await Lockctl.RunAsync(service.Address, "run", "free", "--", "/etc/passwd")).ExitCode);
        Assert.Equal(127, (await Lockctl.RunAsync(service.Address, "run", "free", "--", "no-such-program")).ExitCode);
        Assert.Equal(137, (await Lockctl.RunAsync(service.Address, "run", "free", "--", "sh", "-c", "kill -9 $$")).ExitCode);
    }

    [Theory]
    [InlineData("KILL")]
    [InlineData("STOP")]
    public async Task A_command_that_is_killed_or_frozen_takes_its_whole_job_with_it(string signal)
    {
        await using Lockctl command = Lockctl.Start(
            service.Address,
            "run",
            $"doomed:{signal}",
            "--ttl",
            "10s",
            "--",
            "bash",
            "-c",
            StubbornJob,
            Beats
        );
        await Eventually.TrueAsync("both children work", () =>
            File.Exists(Beats) && File.ReadAllText(Beats) is var text && text.Contains("group") && text.Contains("stray")
        );

        await command.SignalAsync(signal);
        await using LockServiceClient client = service.NewClient();
        await using LockHandle? next = await client.Locks.TryAcquireAsync(
            $"doomed:{signal}",
            new LockOptions { Wait = Timeout.InfiniteTimeSpan }
        );

        long length = new FileInfo(Beats).Length;
        long start = TimeProvider.System.GetTimestamp();
        await Eventually.TrueAsync("some beats would have come", () =>
            TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(0.5)
        );
        Assert.Equal(length, new FileInfo(Beats).Length);
    }

    [Fact]
    public async Task What_the_job_leaves_behind_ends_before_the_lock_is_free()
    {
        (int exitCode, _, _) = await Lockctl.RunAsync(
            service.Address,
            "run",
            "tidy",
            "--",
            "bash",
            "-c",
            "(while :; do echo x >> \"$0\"; sleep 0.05; done) > /dev/null 2>&1 & sleep 0.3",
            Beats
        );

        long length = new FileInfo(Beats).Length;
        long start = TimeProvider.System.GetTimestamp();
        await Eventually.TrueAsync("some beats would have come", () =>
            TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(0.5)
        );
        Assert.Equal(0, exitCode);
        Assert.Equal(length, new FileInfo(Beats).Length);
    }

    [Fact]
    public async Task A_job_may_end_in_its_own_way_when_the_command_is_told_to_end()
    {
        await using Lockctl command = Lockctl.Start(
            service.Address,
            "run",
            "polite",
            "--",
            "bash",
            "-c",
            "trap 'echo bye; exit 3' TERM; echo > \"$0\"; while :; do sleep 0.05; done",
            Beats
        );
        await Eventually.TrueAsync("the job works", () => File.Exists(Beats));

        await command.SignalAsync("TERM");

        Assert.Equal(3, await command.EndAsync());
        Assert.Equal("bye\n", await command.Output);
    }

    [Fact]
    public async Task A_job_is_ended_at_once_when_its_lock_is_broken()
    {
        // Its next renewal is hours away.
        await using LockServiceClient client = service.NewClient();
        await using Lockctl command = Lockctl.Start(
            service.Address,
            "run",
            "broken-job",
            "--ttl",
            "24h",
            "--",
            "sh",
            "-c",
            "echo > \"$0\"; sleep 100",
            Beats
        );
        await Eventually.TrueAsync("the job works", () => File.Exists(Beats));

        await client.Locks.ForceReleaseAsync("broken-job");

        Assert.Equal(124, await command.EndAsync());
    }
}
