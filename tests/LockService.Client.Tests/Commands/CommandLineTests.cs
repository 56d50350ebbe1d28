using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.Contracts;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Commands;

/// <summary>What <c>lockctl</c> says to people, above all when they do not get what they want.</summary>
[Collection(SharedService.Name)]
public sealed class CommandLineTests(BrittleService service)
{
    [Theory]
    [InlineData("ls")]
    [InlineData("get", "report")]
    [InlineData("watch", "report")]
    [InlineData("top")]
    public async Task Whoever_looks_while_the_service_is_away_hears_that_it_is_tried_again_and_for_how_long(params string[] command)
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(new Uri($"http://127.0.0.1:{FreePort.Next()}"), command);

        Assert.Equal(125, exitCode);
        Assert.Matches("cannot be reached: Connection refused. Trying again for 2 s.\n.*LOCKSERVICE_URL", errors);
    }

    [Fact]
    public async Task Top_can_be_interrupted_before_there_is_anything_to_show()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using Lockctl top = Lockctl.Start(new Uri($"http://{silent.LocalEndpoint}"), "top");
        using Socket request = await Eventually.CompletesAsync("it asks", silent.AcceptSocketAsync());

        await top.SignalAsync("INT");

        Assert.Equal((0, ""), (await top.EndAsync(), await top.Errors));
    }

    [Theory]
    [InlineData("0", false)]
    [InlineData("2s", true)]
    public async Task Whoever_does_not_get_a_lock_hears_who_has_it(string wait, bool isToldMeanwhile)
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("wanted");

        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, "run", "wanted", "--wait", wait, "--", "true");

        Assert.Equal(75, exitCode);
        Assert.EndsWith("lockctl: wanted was not free in time: held by billing-7.", errors, StringComparison.Ordinal);
        Assert.Equal(isToldMeanwhile, errors.Contains("waiting for wanted: held by billing-7.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_schedule_is_set_listed_and_removed()
    {
        (int set, string shown, _) = await Lockctl.RunAsync(
            service.Address,
            "schedule",
            "set",
            "hourly",
            "reports",
            "{\"report\":1}",
            "--every",
            "1h"
        );
        // Commands that only look give up soon, also on a busy machine.
        await Eventually.TrueAsync("it is listed", async () =>
            (await Lockctl.RunAsync(service.Address, "ls", "schedules", "--prefix", "hourly")).Output == shown
        );
        (int removed, _, _) = await Lockctl.RunAsync(service.Address, "schedule", "rm", "hourly");
        (int again, _, _) = await Lockctl.RunAsync(service.Address, "schedule", "rm", "hourly");

        Assert.Equal((0, 0, 75), (set, removed, again));
        Assert.Contains("every 60 min", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Operators_reset_a_rate_limit()
    {
        await using LockServiceClient client = service.NewClient();
        var once = new TakeRateLimitRequest { Limit = 1, WindowMs = 3_600_000 };
        await client.RateLimits.TakeAsync("reset", once);
        Assert.False((await client.RateLimits.TakeAsync("reset", once)).Allowed);

        (int reset, _, _) = await Lockctl.RunAsync(service.Address, "reset-rate-limit", "reset", "--reason", "the quota was raised");

        Assert.Equal(0, reset);
        Assert.True((await client.RateLimits.TakeAsync("reset", once)).Allowed);
    }

    [Fact]
    public async Task Operators_depose_a_leader_remove_a_member_and_resize_a_semaphore()
    {
        await using LockServiceClient client = service.NewClient();
        await using LeadHandle? lead = await client.Elections.TryLeadAsync("deposed", "node-1");
        await using MemberHandle member = await client.Groups.JoinAsync("shrinking", "worker-1");

        (int deposed, _, string told) = await Lockctl.RunAsync(service.Address, "depose", "deposed", "--reason", "it hangs");
        (int removed, _, _) = await Lockctl.RunAsync(service.Address, "remove-member", "shrinking", "worker-1");
        (int again, _, _) = await Lockctl.RunAsync(service.Address, "remove-member", "shrinking", "worker-1");
        (int resized, _, _) = await Lockctl.RunAsync(service.Address, "semaphore", "resize", "resized", "7");

        Assert.Equal((0, 0, 75, 0), (deposed, removed, again, resized));
        Assert.Contains("node-1 does not lead deposed any more", told, StringComparison.Ordinal);
        Assert.Null((await client.Elections.GetAsync("deposed")).Leader);
        Assert.Empty((await client.Groups.GetAsync("shrinking")).Members);
        Assert.Equal(7, (await client.Semaphores.FindAsync("resized"))!.Limit);
    }

    [Fact]
    public async Task Operators_open_a_barrier()
    {
        await using LockServiceClient client = service.NewClient();
        Task<GenerationReply?> waiting = client.Barriers.TryArriveAsync(
            "import",
            new ArriveRequest { Participant = "shard-1", Parties = 2 }
        );
        await Eventually.TrueAsync("it is listed", async () =>
            (await Lockctl.RunAsync(service.Address, "ls", "barriers")).Output.Contains("shard-1", StringComparison.Ordinal)
        );

        Assert.Equal(
            (0, "", "lockctl: shard-1 went on."),
            await Lockctl.RunAsync(service.Address, "open-barrier", "import", "--reason", "the other one is empty")
        );
        Assert.Equal((0, "", "lockctl: nobody waited at import."), await Lockctl.RunAsync(service.Address, "open-barrier", "import"));
        Assert.Equal(1, (await Eventually.CompletesAsync("it goes on", waiting))!.Parties);
    }

    [Fact]
    public async Task Operators_find_what_somebody_has_and_who_did_what()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "etl-9" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("searched/a");
        await using PermitHandle? permit = await client.Semaphores.TryAcquireAsync("searched", new PermitOptions { Limit = 1 });
        await using LeadHandle? lead = await client.Elections.TryLeadAsync("searched", "ETL-9");

        (int found, string output) = await LookAsync("owner", "etl-9");
        (int nobody, _) = await LookAsync("owner", "etl-10");
        await client.Locks.ForceReleaseAsync("searched/a", "it hangs");
        (_, string did) = await LookAsync("audit", "--kind", "locks", "--name", "searched/a", "--since", "1h");
        (_, string before) = await LookAsync("audit", "--kind", "locks", "--name", "searched/a", "--until", "1h");

        Assert.Equal((0, 75), (found, nobody));
        Assert.Equal(["KIND", "locks", "semaphores", "elections"], output.Split('\n').Select(line => line.Split(' ')[0]));
        Assert.Contains("it hangs", did, StringComparison.Ordinal);
        Assert.Equal("", before);
    }

    [Fact]
    public async Task Whoever_waits_is_found_once_whoever_is_before_them()
    {
        var reads = new LockOptions { Mode = LockMode.Shared };
        await using LockServiceClient holder = service.NewClient();
        await using LockServiceClient writer = new(new LockServiceOptions { Url = service.Address, Owner = "late-writer" });
        await using LockServiceClient reader = new(new LockServiceOptions { Url = service.Address, Owner = "late-reader" });
        await using LockHandle first = await holder.Locks.AcquireAsync("awaited", reads);
        await using LockHandle second = await holder.Locks.AcquireAsync("awaited", reads);
        Task<LockHandle> writing = writer.Locks.AcquireAsync("awaited", new LockOptions { Wait = TimeSpan.FromMinutes(5) });
        await Eventually.TrueAsync("one waits", async () => (await holder.Locks.GetAsync("awaited")).QueueLength == 1);
        Task<LockHandle> reading = reader.Locks.AcquireAsync("awaited", reads with { Wait = TimeSpan.FromMinutes(5) });
        await Eventually.TrueAsync("both wait", async () => (await holder.Locks.GetAsync("awaited")).QueueLength == 2);

        (_, string output) = await LookAsync("owner", "late-");
        await first.DisposeAsync();
        await second.DisposeAsync();
        await (await writing).DisposeAsync();
        await (await reading).DisposeAsync();

        Assert.Equal(
            ["WHO", "late-writer", "late-reader"],
            output.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2])
        );
    }

    [Fact]
    public async Task An_earlier_version_of_a_key_is_seen_and_restored()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Configuration.TryPutAsync("colour", "\"red\""u8.ToArray(), comment: "first");
        await client.Configuration.TryPutAsync("colour", "\"blue\""u8.ToArray());

        (_, string history) = await LookAsync("config", "history", "colour");
        (_, string first) = await LookAsync("config", "get", "colour", "--version", "1");
        (int restored, _, _) = await Lockctl.RunAsync(service.Address, "config", "restore", "colour", "1", "--reason", "red sold more");
        (int unknown, _, _) = await Lockctl.RunAsync(service.Address, "config", "restore", "colour", "9");

        Assert.Equal(["VERSION", "2", "1"], history.Split('\n').Select(line => line.Split(' ')[0]));
        Assert.EndsWith("first", history, StringComparison.Ordinal);
        Assert.Equal(("\"red\"", 0, 75), (first, restored, unknown));
        Assert.Equal("\"red\"", Encoding.UTF8.GetString((await client.Configuration.FindAsync("colour"))!.Bytes));
    }

    [Fact]
    public async Task A_script_keeps_to_a_rate_limit()
    {
        string[] take = ["rate-limit", "take", "scripted", "--limit", "1", "--window", "1h"];

        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, take)).ExitCode);
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, take);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, "rate-limit", "give-back", "scripted")).ExitCode);

        Assert.Equal(75, exitCode);
        Assert.StartsWith("lockctl: scripted has 0 left. Come again in ", errors, StringComparison.Ordinal);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, take)).ExitCode);
    }

    [Fact]
    public async Task Names_with_slashes_are_listed_like_folders()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Counters.SetAsync("folder/total", 3);
        await client.Counters.SetAsync("folder/north/1", 1);
        await client.Counters.SetAsync("folder/north/2", 2);

        (int exitCode, string output) = await LookAsync("ls", "counters", "--prefix", "folder/", "--one-level");
        (_, string json) = await LookAsync("ls", "counters", "--prefix", "folder/", "--one-level", "--json");

        Assert.Equal(0, exitCode);
        Assert.Equal(["COUNTER", "folder/north/", "folder/total"], output.Split('\n').Select(line => line.Split(' ')[0]));
        Assert.StartsWith("""{"prefix":"folder/north/"}""" + "\n", json, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("équipe/report")]
    [InlineData("locks/équipe/report")]
    public async Task A_lock_may_have_slashes_in_its_name(string typed)
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-8" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("équipe/report");

        (int exitCode, string output) = await LookAsync("get", typed);

        Assert.Equal(0, exitCode);
        Assert.Contains("billing-8", output, StringComparison.Ordinal);
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, "get", "équipe//report")).ExitCode);
    }

    [Theory]
    [InlineData("acquire report", "lockctl run report -- ")]
    [InlineData("release report", "lockctl force-release report")]
    [InlineData("list", "lockctl ls")]
    [InlineData("frobnicate", "There are run, elect")]
    public async Task Commands_of_other_tools_lead_to_those_that_there_are(string typed, string hint)
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, typed.Split(' '));

        Assert.Equal(125, exitCode);
        Assert.Contains(hint, errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no-such-program", 127, "lockctl: no-such-program: command not found")]
    [InlineData("./no-such-program", 127, "lockctl: ./no-such-program: no such file")]
    [InlineData("/etc/passwd", 126, "lockctl: /etc/passwd: Permission denied")]
    public async Task A_program_that_cannot_be_run_is_told_as_shells_do(string program, int expected, string message)
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, "run", "free", "--", program);

        Assert.Equal((expected, message), (exitCode, errors));
    }

    [Fact]
    public async Task Whoever_breaks_a_lock_hears_from_whom_it_was_taken()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("stuck");

        Assert.Equal(
            (0, "", "lockctl: stuck was taken from billing-7."),
            await Lockctl.RunAsync(service.Address, "force-release", "stuck")
        );
        Assert.Equal((0, "", "lockctl: nobody held stuck."), await Lockctl.RunAsync(service.Address, "force-release", "stuck"));
    }

    [Fact]
    public void The_key_is_in_the_same_variable_for_all_clients()
    {
        Environment.SetEnvironmentVariable("LOCKSERVICE_KEY", "secret");
        try
        {
            Assert.Equal("secret", new LockServiceOptions().Key);
        }
        finally
        {
            Environment.SetEnvironmentVariable("LOCKSERVICE_KEY", null);
        }

        string[] programs = Directory.GetFiles(Path.GetDirectoryName(Repository.File("examples/README.md"))!, "*old*ock.*");
        Assert.Equal(2, programs.Length);
        Assert.All(programs, program => Assert.Contains("LOCKSERVICE_KEY", File.ReadAllText(program), StringComparison.Ordinal));
    }

    /// <summary>What a command says that only looks. Those give up soon, also on a busy machine.</summary>
    private async Task<(int ExitCode, string Output)> LookAsync(params string[] command)
    {
        (int ExitCode, string Output, string Errors) said = (0, "", "");
        await Eventually.TrueAsync("the service has answered", async () =>
            !(said = await Lockctl.RunAsync(service.Address, command)).Errors.Contains("cannot be reached", StringComparison.Ordinal)
        );
        return (said.ExitCode, said.Output);
    }
}
