using LockService.Client;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary><c>lockctl run --once-per</c>: several machines try, and one runs the command.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class OncePerPeriodTests(ServiceFixture service) : IDisposable
{
    private readonly string _name = $"nightly-{Guid.NewGuid():n}";
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockctl-");

    private string Runs => Path.Combine(_directory.FullName, "runs");

    private int RunCount => File.Exists(Runs) ? File.ReadAllLines(Runs).Length : 0;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task One_of_several_clients_runs_the_command_and_the_others_name_it()
    {
        Lockctl[] servers = [.. Enumerable.Range(0, 3).Select(_ => Start("1d", "sleep 0.5"))];
        foreach (Lockctl server in servers)
        {
            Assert.Equal(0, await server.EndAsync());
        }

        string[] reported = await Task.WhenAll(servers.Select(server => server.Errors));
        (int lateExit, _, string lateErrors) = await Lockctl.RunAsync(service.Address, Arguments("1d", "true"));

        Lockctl runner = servers[Array.IndexOf(reported, "")];
        string line = $"lockctl: {_name} was run by {Environment.MachineName}:{runner.Id}.";
        Assert.Equal(1, RunCount);
        Assert.Equal(["", line, line], reported.Select(text => text.TrimEnd()).Order());
        Assert.Equal((0, line), (lateExit, lateErrors));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(3, 2)]
    public async Task Waiters_repeat_a_run_that_outlasts_its_period_only_if_it_fails(int exitCode, int expectedRuns)
    {
        await using Lockctl first = Start("1s", $"while [ ! -e \"$0.end\" ]; do sleep 0.05; done; sleep 1; exit {exitCode}");
        await Eventually.TrueAsync("the first client runs the command", () => RunCount == 1);
        await using Lockctl second = Start("1m", "true");
        await using Lockctl third = Start("1m", "true");
        await using var observer = new LockServiceClient(new LockServiceOptions { Url = service.Address });
        await Eventually.TrueAsync("the other two are queued", async () => (await observer.Locks.GetAsync(_name)).QueueLength == 2);

        await File.WriteAllTextAsync($"{Runs}.end", "");

        Assert.Equal((exitCode, 0, 0), (await first.EndAsync(), await second.EndAsync(), await third.EndAsync()));
        Assert.Equal(expectedRuns, RunCount);
    }

    [Fact]
    public async Task Command_runs_again_after_the_period()
    {
        await Lockctl.RunAsync(service.Address, Arguments("2s", "true"));

        await Eventually.TrueAsync("it runs again", async () =>
        {
            await Lockctl.RunAsync(service.Address, Arguments("1h", "true"));
            return RunCount == 2;
        });
    }

    [Fact]
    public async Task A_command_that_fails_frees_the_period_and_the_next_one_runs_it()
    {
        await using Lockctl failing = Start("1d", "sleep 1; exit 3");
        await Eventually.TrueAsync("it runs", () => RunCount == 1);
        await using Lockctl next = Start("1d", "true");

        Assert.Equal(3, await failing.EndAsync());
        Assert.Equal(0, await next.EndAsync());
        Assert.Equal(2, RunCount);
    }

    [Fact]
    public async Task Failed_command_uses_up_the_period_with_count_failures()
    {
        Assert.Equal(3, (await Lockctl.RunAsync(service.Address, Arguments("1d", "exit 3", "--count-failures"))).ExitCode);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, Arguments("1d", "true"))).ExitCode);

        Assert.Equal(1, RunCount);
    }

    [Fact]
    public async Task When_the_runner_is_killed_the_next_one_runs_the_command_after_its_lease()
    {
        await using Lockctl killed = Start("1d", "sleep 100", "--ttl", "10s");
        await Eventually.TrueAsync("it runs", () => RunCount == 1);
        await using Lockctl next = Start("1d", "true");
        await killed.SignalAsync("KILL");

        Assert.Equal(0, await next.EndAsync());
        Assert.Equal(2, RunCount);
    }

    [Fact]
    public async Task Client_that_does_not_wait_names_the_current_runner()
    {
        await using Lockctl runner = Start("1d", "sleep 100");
        await Eventually.TrueAsync("it runs", () => RunCount == 1);

        (int exitCode, _, string reported) = await Lockctl.RunAsync(service.Address, Arguments("1d", "true", "--wait", "0"));

        Assert.Equal($"lockctl: {_name} is being run by {Environment.MachineName}:{runner.Id}.", reported);
        Assert.Equal((0, 1), (exitCode, RunCount));
    }

    [Theory]
    [InlineData("--once-per", "0")]
    [InlineData("--once-per", "32d")]
    [InlineData("--once-per", "forever")]
    [InlineData("--once-per", "1d", "--shared")]
    public async Task Invalid_period_or_option_combination_is_rejected(params string[] options) =>
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, ["run", _name, .. options, "--", "true"])).ExitCode);

    private Lockctl Start(string period, string command, params string[] options) =>
        Lockctl.Start(service.Address, Arguments(period, command, options));

    private string[] Arguments(string period, string command, params string[] options) =>
        ["run", _name, "--once-per", period, .. options, "--", "sh", "-c", $"echo run >> \"$0\"; {command}", Runs];
}
