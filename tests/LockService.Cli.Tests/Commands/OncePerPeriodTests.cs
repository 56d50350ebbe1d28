using System.Text.RegularExpressions;
using LockService.Client;
using LockService.Contracts.Counters;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary><c>lockctl run --once-per</c>: several machines try, and one runs the command.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class OncePerPeriodTests(ServiceFixture service) : IAsyncDisposable
{
    private const string UntilEnd = "until [ -e \"$0.end\" ]; do sleep 0.05; done";

    private readonly string _name = $"nightly-{Guid.NewGuid():n}";
    private readonly (string Today, string Tomorrow) _zones = Lockctl.TimeZones;
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockctl-");
    private readonly LockServiceClient _client = service.NewClient();

    private string Log => Path.Combine(_directory.FullName, "runs");

    /// <summary>The period of each run that has started.</summary>
    private string[] Runs => File.Exists(Log) ? File.ReadAllLines(Log) : [];

    public ValueTask DisposeAsync()
    {
        _directory.Delete(recursive: true);
        return _client.DisposeAsync();
    }

    [Fact]
    public async Task One_of_several_clients_runs_the_command_and_the_others_print_only_at_a_terminal()
    {
        (int ExitCode, string Errors)[] servers = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RunAsync("1d", "sleep 0.5")));

        string today = Assert.Single(Runs);
        Assert.Equal([(0, ""), (0, ""), (0, "")], servers);
        CounterReply counter = (await _client.Counters.GetAsync($"{_name}:{today}"))!;
        Assert.Equal((1, 30 * 24), (counter.Value, Math.Round(counter.ExpiresInMs!.Value / 3_600_000.0)));
        await using var terminal = Lockctl.StartCommand(
            service.Address,
            ["script", "-qec", $"'{Lockctl.Path}' run {_name} --once-per 1d --zone {_zones.Today} -- false", "/dev/null"]
        );
        Assert.Contains($"lockctl: {_name} is already done for {today}.", await terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shell_commands_in_the_reference_name_the_same_periods_as_lockctl()
    {
        string page = await File.ReadAllTextAsync(Repository.File("docs/reference/lockctl.md"));
        MatchCollection rows = Regex.Matches(page, @"^\| `(\d+[dhm])`.*\| `(.*date.*)` \|$", RegexOptions.Multiline);

        Assert.Equal(6, rows.Count);
        foreach (Match row in rows)
        {
            // A period may end while lockctl starts, so its name is either the one before or the one after.
            string print = $"(export TZ=Asia/Kolkata; echo $({row.Groups[2].Value}))";
            string script = $"{print}; \"$0\" run {_name}-$1 --once-per $1 --zone Asia/Kolkata -- printenv LOCKSERVICE_PERIOD; {print}";
            await using var shell = Lockctl.StartCommand(
                service.Address,
                ["TZ=America/Anchorage", "sh", "-c", script, Lockctl.Path, row.Groups[1].Value]
            );
            string[] names = (await shell.Output).TrimEnd().Split('\n');

            Assert.Equal(3, names.Length);
            Assert.Contains(names[1], new[] { names[0], names[2] });
        }
    }

    [Fact]
    public async Task Standby_takes_over_from_a_command_that_fails()
    {
        await using Lockctl failing = await StartRunnerAsync($"{UntilEnd}; exit 3");
        await using Lockctl standby = Start("1d", "true");
        await Eventually.TrueAsync("the standby is queued", async () => (await _client.Locks.GetAsync(_name)).QueueLength == 1);

        await File.WriteAllTextAsync($"{Log}.end", "");

        Assert.Equal((3, 0, 2), (await failing.EndAsync(), await standby.EndAsync(), Runs.Length));
    }

    [Fact]
    public async Task Takeover_from_a_killed_runner_does_not_postpone_the_next_period()
    {
        await using Lockctl killed = await StartRunnerAsync(UntilEnd, "--ttl", "10s");
        await killed.SignalAsync("KILL");

        Assert.Equal((0, ""), await RunAsync("1d", "true"));

        // Another time zone stands in for the next day.
        await using var tomorrow = Lockctl.Start(service.Address, Arguments("1d", "true", "--zone", _zones.Tomorrow));

        Assert.Equal(0, await tomorrow.EndAsync());
        Assert.Equal([2, 1], Runs.CountBy(day => day).Select(day => day.Value));
    }

    [Fact]
    public async Task Command_that_exits_with_0_after_lockctl_got_SIGTERM_is_not_done()
    {
        await using Lockctl runner = await StartRunnerAsync(UntilEnd);

        await runner.SignalAsync("TERM");

        Assert.Equal((143, false), (await runner.EndAsync(), await IsDoneAsync()));
    }

    [Fact]
    public async Task Command_that_loses_its_lease_is_not_done()
    {
        await using Lockctl runner = await StartRunnerAsync(UntilEnd);

        await _client.Locks.ForceReleaseAsync(_name, force: true);

        Assert.Equal((124, false), (await runner.EndAsync(), await IsDoneAsync()));
    }

    [Theory]
    [InlineData("exit 3", 3, "exited with code 3")]
    [InlineData("kill -9 $$", 137, "was interrupted by signal 9")]
    [InlineData("kill -INT 0", 130, "was interrupted by signal 2")]
    [InlineData("kill 0", 143, "was interrupted by SIGTERM, from outside or from its own 'kill 0'")]
    public async Task Run_that_does_not_count_prints_one_line_and_leaves_the_counter_at_0(string command, int exitCode, string reason)
    {
        (int, string) result = await RunAsync("1d", command);

        Assert.Equal((exitCode, $"lockctl: {_name} is not done for {Runs[0]}: the command {reason}."), result);
        Assert.False(await IsDoneAsync());
    }

    [Theory]
    [InlineData("--once-per 1d", "needs --zone")]
    [InlineData("--once-per 90m", "needs --zone")]
    [InlineData("--once-per 7d", "needs --zone")]
    [InlineData("--once-per 1d --zone Europe/Pariss", "'Europe/Pariss' in --zone is unknown")]
    [InlineData("--once-per 1h --zone Europe", "is unknown")]
    [InlineData("--once-per 1d --zone zone.tab", "is unknown")]
    [InlineData("--once-per 1d --zone ../../../etc/localtime", "is unknown")]
    [InlineData("--once-per 6h --zone CET-1CEST,M3.5.0,M10.5.0/3", "is unknown")]
    [InlineData("--once-per 1d --zone ", "is unknown")]
    [InlineData("--zone UTC", "needs --once-per")]
    public async Task Missing_or_unknown_zone_is_a_usage_error_that_does_not_propose_the_local_zone(string options, string error)
    {
        await using var lockctl = Lockctl.Start(
            service.Address,
            ["TZ=Europe/Berlin"],
            ["run", _name, .. options.Split(' '), "--", "echo", "ran"]
        );

        Assert.Equal((125, ""), (await lockctl.EndAsync(), await lockctl.Output));
        Assert.Contains(error, await lockctl.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("Berlin", await lockctl.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1d", "--zone", "UTC")]
    [InlineData("1h")]
    public async Task UTC_needs_no_tzdata(string period, params string[] options)
    {
        await using var lockctl = Lockctl.Start(
            service.Address,
            [$"TZDIR={_directory.FullName}", "TZ=Europe/Pariss"],
            Arguments(period, "true", options)
        );

        Assert.Equal((0, 1), (await lockctl.EndAsync(), Runs.Length));
    }

    [Fact]
    public async Task Machines_in_different_zones_share_a_period_and_store_only_its_counter()
    {
        foreach (string machine in new[] { _zones.Tomorrow, _zones.Today })
        {
            await using var lockctl = Lockctl.Start(service.Address, [$"TZ={machine}"], Arguments("1d", "true", "--zone", _zones.Today));
            Assert.Equal(0, await lockctl.EndAsync());
        }

        Assert.Equal($"{_name}:{Assert.Single(Runs)}", Assert.Single(await _client.Counters.ListAsync(_name).ToListAsync()).Name);
    }

    [Theory]
    [InlineData("1s")]
    [InlineData("1d", "--wait", "0")]
    public async Task Standby_fails_and_names_the_holder_after_one_period_or_its_wait(string period, params string[] options)
    {
        await using LockHandle hung = await _client.Locks.AcquireAsync(_name);

        (int exitCode, string errors) = await RunAsync(period, "true", options);

        Assert.EndsWith($": held by {Environment.MachineName}:{Environment.ProcessId}.", errors, StringComparison.Ordinal);
        Assert.Equal((75, 0), (exitCode, Runs.Length));
    }

    [Theory]
    [InlineData("5h")]
    [InlineData("1d", "--shared")]
    public async Task Invalid_period_or_option_combination_is_rejected(string period, params string[] options) =>
        Assert.Equal(125, (await RunAsync(period, "true", options)).ExitCode);

    private async Task<bool> IsDoneAsync() => (await _client.Counters.GetAsync($"{_name}:{Runs[0]}"))!.Value > 0;

    private async Task<(int ExitCode, string Errors)> RunAsync(string period, string command, params string[] options)
    {
        await using Lockctl lockctl = Start(period, command, options);
        return (await lockctl.EndAsync(), (await lockctl.Errors).TrimEnd());
    }

    private async Task<Lockctl> StartRunnerAsync(string command, params string[] options)
    {
        Lockctl runner = Start("1d", command, options);
        await Eventually.TrueAsync("the command runs", () => Runs.Length == 1);
        return runner;
    }

    private Lockctl Start(string period, string command, params string[] options) =>
        Lockctl.Start(service.Address, Arguments(period, command, ["--zone", _zones.Today, .. options]));

    private string[] Arguments(string period, string command, params string[] options)
    {
        string script = $"trap 'exit 0' TERM INT; echo $LOCKSERVICE_PERIOD >> \"$0\"; {command}";
        return ["run", _name, "--once-per", period, .. options, "--", "sh", "-c", script, Log];
    }
}
