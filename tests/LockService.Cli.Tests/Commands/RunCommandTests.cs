using System.Diagnostics;
using System.Runtime.InteropServices;
using LockService.Client;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary><c>lockctl run</c>: the job never outlives its lock, even if <c>lockctl</c> is killed or frozen.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class RunCommandTests(ServiceFixture service) : IDisposable
{
    /// <summary>Starts one child in the job's process group and one outside it. Both ignore SIGTERM and keep writing.</summary>
    private const string StubbornJob = """
        trap '' TERM HUP INT
        beat() { while :; do echo "$1" >> "$0"; sleep 0.05; done; }
        beat group &
        setsid bash -c 'trap "" TERM HUP INT; while :; do echo stray >> "$0"; sleep 0.05; done' "$0" &
        wait
        """;

    private const string ProcessGroupOnly = "LOCKCTL_PROCESS_GROUP_ONLY=1";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockctl-");

    private string Beats => Path.Combine(_directory.FullName, "beats");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("run backup pg_dump -h db", "lockctl run backup -- pg_dump -h db")]
    [InlineData("run ping --ttl=5s curl --url http://127.0.0.1:1/?a", "lockctl run ping --ttl=5s -- curl --url 'http://127.0.0.1:1/?a'")]
    [InlineData("election campaign e git log --json -- file", "lockctl election campaign e -- git log --json -- file")]
    [InlineData("semaphore run s --limit 2 df -h", "lockctl semaphore run s --limit 2 -- df -h")]
    [InlineData("queue consume q psql -h db", "lockctl queue consume q -- psql -h db")]
    [InlineData("run backup --wiat pg_dump -h db", "unknown option '--wiat'")]
    public async Task Command_without_a_double_dash_is_rejected_with_the_corrected_line(string commandLine, string expected)
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, commandLine.Split(' '));

        Assert.Equal(125, exitCode);
        Assert.Contains(expected, errors, StringComparison.Ordinal);
    }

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
    public async Task Failures_have_the_documented_exit_codes()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle? held = await client.Locks.TryAcquireAsync("taken");

        Assert.Equal(75, (await Lockctl.RunAsync(service.Address, "run", "taken", "--wait", "0", "--", "true")).ExitCode);
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, "run", "--what", "--", "true")).ExitCode);
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, "run", "not//valid", "--", "true")).ExitCode);
        Assert.Equal(126, (await Lockctl.RunAsync(service.Address, "run", "free", "--", "/etc/passwd")).ExitCode);
        Assert.Equal(127, (await Lockctl.RunAsync(service.Address, "run", "free", "--", "no-such-program")).ExitCode);
        Assert.Equal(137, (await Lockctl.RunAsync(service.Address, "run", "free", "--", "sh", "-c", "kill -9 $$")).ExitCode);
    }

    [Theory]
    [InlineData("KILL")]
    [InlineData("STOP")]
    public async Task Job_and_its_children_die_if_lockctl_is_killed_or_frozen(string signal)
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

    [Theory]
    [InlineData("KILL", "wait")]
    [InlineData("STOP", "wait")]
    [InlineData("STOP", "until [ -e \"$0.end\" ]; do sleep 0.05; done")]
    public async Task With_process_groups_only_as_on_macOS_the_job_dies_although_lockctl_is_killed_or_frozen(string signal, string ending)
    {
        string script = $"trap '' TERM; sleep 1000 & echo $! > \"$0.new\"; mv \"$0.new\" \"$0\"; {ending}";
        await using Lockctl command = Lockctl.Start(
            service.Address,
            [ProcessGroupOnly],
            ["run", _directory.Name, "--ttl", "10s", "--", "bash", "-c", script, Beats]
        );
        await Eventually.TrueAsync("the job's child runs", () => File.Exists(Beats));
        string child = (await File.ReadAllTextAsync(Beats)).Trim();

        await command.SignalAsync(signal);
        await File.WriteAllTextAsync($"{Beats}.end", "");

        await using LockServiceClient client = service.NewClient();
        await using LockHandle next = await client.Locks.AcquireAsync(_directory.Name, new LockOptions { Wait = Timeout.InfiniteTimeSpan });
        Assert.False(File.Exists($"/proc/{child}/cmdline") && (await File.ReadAllTextAsync($"/proc/{child}/cmdline")).Length > 0);
    }

    [Fact]
    public async Task Guardian_that_starts_slowly_follows_the_latest_deadline()
    {
        // The guardian reads from descriptor 3. After the command, one write delivers a deadline that has passed, and a renewed one.
        ProcessStartInfo start = ChildProcess.StartInfo("sh", "-c", "exec \"$0\" guard-job 3 1024 0 13 3<&0", Lockctl.Path);
        start.RedirectStandardInput = true;
        using Process guardian = Process.Start(start)!;
        guardian.StandardInput.BaseStream.Write("sh\0-c\0exit 7\0"u8);
        guardian.StandardInput.BaseStream.Write(MemoryMarshal.AsBytes<long>([1, 1, long.MaxValue, long.MaxValue]));

        await Eventually.CompletesAsync("the guardian exits", guardian.WaitForExitAsync());
        Assert.Equal(7, guardian.ExitCode);
    }

    [Fact]
    public async Task With_process_groups_only_the_exit_code_is_passed_through_and_the_jobs_own_variables_win()
    {
        await using Lockctl command = Lockctl.Start(
            service.Address,
            [ProcessGroupOnly, "LOCKSERVICE_NAME=outer"],
            ["run", "inner", "--", "sh", "-c", "echo $LOCKSERVICE_NAME; exit 7"]
        );

        Assert.Equal((7, "inner\n"), (await command.EndAsync(), await Eventually.CompletesAsync("the output ends", command.Output)));
    }

    [Fact]
    public async Task SIGTERM_is_forwarded_and_the_job_exits_with_its_own_code()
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
    public async Task Job_is_killed_immediately_on_force_release()
    {
        // The next renewal is hours away, so only the revocation stream can notify the holder.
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

        await client.Locks.ForceReleaseAsync("broken-job", force: true);

        Assert.Equal(124, await command.EndAsync());
        Assert.Equal("lockctl: lost the lease on broken-job, so the command was stopped.", (await command.Errors).Trim());
    }

    [Fact]
    public async Task Run_names_the_holder_if_the_lock_is_held()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        await using LockHandle held = await client.Locks.AcquireAsync("wanted");

        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, "run", "wanted", "--wait", "0", "--", "true");

        Assert.Equal((75, "lockctl: could not acquire wanted: held by billing-7."), (exitCode, errors));
    }

    [Fact]
    public async Task Run_names_the_holder_while_it_waits()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        LockHandle held = await client.Locks.AcquireAsync("contended");
        string errors = Path.GetTempFileName();

        await using Lockctl waiter = Lockctl.StartCommand(
            service.Address,
            ["sh", "-c", "exec \"$0\" run contended --wait forever -- true 2> \"$1\"", Lockctl.Path, errors]
        );
        await Eventually.TrueAsync("lockctl names the holder", () =>
            File.ReadAllText(errors).Contains("waiting for contended: held by billing-7.", StringComparison.Ordinal)
        );
        await held.DisposeAsync();

        Assert.Equal(0, await waiter.EndAsync());
        File.Delete(errors);
    }

    [Theory]
    [InlineData("no-such-program", 127, "lockctl: no-such-program: command not found")]
    [InlineData("./no-such-program", 127, "lockctl: ./no-such-program: no such file")]
    [InlineData("echo a", 127, "lockctl: echo a: command not found. To run a shell command line, put 'sh -c' before it.")]
    [InlineData("/bin/echo a", 127, "lockctl: /bin/echo a: no such file. To run a shell command line, put 'sh -c' before it.")]
    [InlineData("ls|wc", 127, "lockctl: ls|wc: command not found. To run a shell command line, put 'sh -c' before it.")]
    [InlineData("/etc/passwd", 126, "lockctl: /etc/passwd: Permission denied")]
    public async Task Program_that_cannot_start_is_reported_like_in_a_shell(string program, int expected, string message)
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, "run", "free", "--wait", "0", "--", program);

        Assert.Equal((expected, message), (exitCode, errors));
    }
}
