using System.Net;
using System.Text;
using LockService.Client;
using LockService.Contracts;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.RateLimits;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>The output, error messages and exit codes of <c>lockctl</c>.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class CommandLineTests(ServiceFixture service)
{
    [Fact]
    public async Task Read_command_reports_its_retries_and_fails_if_the_service_is_down()
    {
        string[] commands = ["status", "lock get report", "lock watch report"];
        var address = new Uri($"http://127.0.0.1:{FreePort.Next()}");

        foreach (
            (int exitCode, _, string errors) in await Task.WhenAll(
                commands.Select(command => Lockctl.RunAsync(address, command.Split(' ')))
            )
        )
        {
            Assert.Equal(125, exitCode);
            Assert.Matches("cannot be reached: Connection refused. Retrying for 12 s.\n.*LOCKSERVICE_URL", errors);
        }
    }

    [Theory]
    [InlineData("@ann")]
    [InlineData("user:ann+shop@example.com [5%] #1?")]
    public async Task Name_with_special_characters_is_taken_literally(string name)
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync(name);

        (int exitCode, string output, _) = await Lockctl.RunAsync(service.Address, "lock", "get", name);

        Assert.Equal(0, exitCode);
        Assert.Contains("billing-7", output, StringComparison.Ordinal);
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

    [Fact]
    public async Task Lock_get_shows_how_long_the_lock_has_been_held_and_who_waits()
    {
        await using var holder = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        await using var waiter = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "etl-3" });
        LockHandle held = await holder.Locks.AcquireAsync("shown");
        Task<LockHandle> waiting = waiter.Locks.AcquireAsync("shown", new LockOptions { Wait = Timeout.InfiniteTimeSpan });
        await Eventually.TrueAsync("it waits", async () => (await holder.Locks.GetAsync("shown")).QueueLength == 1);

        (_, string output) = await ReadAsync("lock", "get", "shown");

        await held.DisposeAsync();
        await using LockHandle next = await waiting;
        Assert.Matches(@"HELD FOR +EXPIRES IN +WAITING\nshown +billing-7 +\d+ +[\d.]+ s +[\d.]+ s +etl-3 for [\d.]+ s$", output);
    }

    [Fact]
    public async Task Counter_ttl_is_set_at_creation_and_replaced_by_set()
    {
        await using LockServiceClient client = service.NewClient();

        Assert.InRange((await ExpiresInAfterAsync("counter increment expiring --ttl 1h"))!.Value, 1, 3_600_000);
        Assert.InRange((await ExpiresInAfterAsync("counter set expiring 5 --ttl 1d"))!.Value, 3_600_001, 86_400_000);
        Assert.Null(await ExpiresInAfterAsync("counter set expiring 5"));

        async Task<long?> ExpiresInAfterAsync(string command)
        {
            Assert.Equal(0, await ExitCodeAsync(command.Split(' ')));
            return (await client.Counters.GetAsync("expiring"))!.ExpiresInMs;
        }
    }

    [Fact]
    public async Task Operators_reset_a_rate_limit()
    {
        await using LockServiceClient client = service.NewClient();
        var once = new TakeRateLimitRequest { Limit = 1, WindowMs = 3_600_000 };
        await client.RateLimits.TakeAsync("reset", once);
        Assert.False((await client.RateLimits.TakeAsync("reset", once)).Allowed);

        (int reset, _, _) = await Lockctl.RunAsync(service.Address, "rate-limit", "reset", "reset", "--reason", "the quota was raised");

        Assert.Equal(0, reset);
        Assert.True((await client.RateLimits.TakeAsync("reset", once)).Allowed);
    }

    [Fact]
    public async Task Operators_depose_a_leader_remove_a_member_and_resize_a_semaphore()
    {
        await using LockServiceClient client = service.NewClient();
        await using LeadershipHandle? lead = await client.Elections.TryCampaignAsync(
            "deposed",
            new CampaignOptions { Candidate = "node-1" }
        );
        await using MemberHandle member = await client.Groups.JoinAsync("shrinking", "worker-1");

        (int deposed, _, string told) = await Lockctl.RunAsync(service.Address, "election", "depose", "deposed", "--reason", "it hangs");
        (int removed, _, _) = await Lockctl.RunAsync(service.Address, "group", "remove-member", "shrinking", "worker-1");
        (int again, _, _) = await Lockctl.RunAsync(service.Address, "group", "remove-member", "shrinking", "worker-1");
        (int resized, _, _) = await Lockctl.RunAsync(service.Address, "semaphore", "resize", "resized", "7");

        Assert.Equal((0, 0, 66, 0), (deposed, removed, again, resized));
        Assert.Contains("deposed node-1 as the leader of deposed", told, StringComparison.Ordinal);
        Assert.Null((await client.Elections.GetAsync("deposed")).Leader);
        Assert.Empty((await client.Groups.GetAsync("shrinking")).Members);
        Assert.Equal(7, (await client.Semaphores.GetAsync("resized"))!.Limit);
    }

    [Fact]
    public async Task Owner_command_finds_leases_of_every_kind()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "etl-9" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("searched/a");
        await using PermitHandle? permit = await client.Semaphores.TryAcquireAsync("searched", new PermitOptions { Limit = 1 });
        await using LeadershipHandle? lead = await client.Elections.TryCampaignAsync(
            "searched",
            new CampaignOptions { Candidate = "ETL-9" }
        );

        (int found, string output) = await ReadAsync("owner", "get", "etl-9");
        (int nobody, _) = await ReadAsync("owner", "get", "etl-10");

        Assert.Equal((0, 66), (found, nobody));
        Assert.Equal(["KIND", "locks", "semaphores", "elections"], output.Split('\n').Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task Owner_command_lists_a_waiter_once_even_if_several_holders_block_it()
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

        (_, string output) = await ReadAsync("owner", "get", "late-");
        await first.DisposeAsync();
        await second.DisposeAsync();
        await (await writing).DisposeAsync();
        await (await reading).DisposeAsync();

        Assert.Equal(
            ["OWNER", "late-writer", "late-reader"],
            output.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2])
        );
    }

    [Fact]
    public async Task Earlier_config_version_is_printed_and_rolled_back()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Configuration.TryPutAsync("colour", "\"red\""u8.ToArray(), comment: "first");
        await client.Configuration.TryPutAsync("colour", "\"blue\""u8.ToArray());

        (_, string history) = await ReadAsync("config", "history", "colour");
        (_, string first) = await ReadAsync("config", "get", "colour", "--version", "1");
        (int restored, _, _) = await Lockctl.RunAsync(service.Address, "config", "rollback", "colour", "1", "--reason", "red sold more");
        (int unknown, _, _) = await Lockctl.RunAsync(service.Address, "config", "rollback", "colour", "9");

        Assert.Equal(["VERSION", "2", "1"], history.Split('\n').Select(line => line.Split(' ')[0]));
        Assert.EndsWith("first", history, StringComparison.Ordinal);
        Assert.Equal(("\"red\"", 0, 66), (first, restored, unknown));
        Assert.Equal("\"red\"", Encoding.UTF8.GetString((await client.Configuration.GetAsync("colour"))!.Bytes));
    }

    [Fact]
    public async Task Exhausted_rate_limit_exits_with_75()
    {
        string[] take = ["rate-limit", "take", "scripted", "--limit", "1", "--window", "1h"];

        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, take)).ExitCode);
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, take);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, "rate-limit", "give-back", "scripted")).ExitCode);

        Assert.Equal(75, exitCode);
        Assert.StartsWith("lockctl: scripted has 0 tokens left. Retry in ", errors, StringComparison.Ordinal);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, take)).ExitCode);
    }

    [Fact]
    public async Task Names_with_slashes_are_listed_like_folders()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Counters.SetAsync("folder/total", 3);
        await client.Counters.SetAsync("folder/north/1", 1);
        await client.Counters.SetAsync("folder/north/2", 2);

        (int exitCode, string output) = await ReadAsync("counter", "list", "--prefix", "folder/", "--one-level");
        (_, string json) = await ReadAsync("counter", "list", "--prefix", "folder/", "--one-level", "--json");

        Assert.Equal(0, exitCode);
        Assert.Equal(["COUNTER", "folder/north/", "folder/total"], output.Split('\n').Select(line => line.Split(' ')[0]));
        Assert.StartsWith("""{"prefix":"folder/north/"}""" + "\n", json, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lock_may_have_slashes_in_its_name()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-8" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("équipe/report");

        (int exitCode, string output) = await ReadAsync("lock", "get", "équipe/report");

        Assert.Equal(0, exitCode);
        Assert.Contains("billing-8", output, StringComparison.Ordinal);
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, "lock", "get", "équipe//report")).ExitCode);
    }

    [Fact]
    public async Task Lock_is_acquired_renewed_and_released_by_separate_processes()
    {
        (int acquired, string lease, _) = await Lockctl.RunAsync(service.Address, "lock", "acquire", "manual", "--ttl", "10m");

        Assert.Equal(0, acquired);
        Assert.Equal(75, await ExitCodeAsync("lock", "acquire", "manual"));
        Assert.Equal(0, await ExitCodeAsync("lock", "renew", "manual", lease));
        Assert.Equal(0, await ExitCodeAsync("lock", "release", "manual", lease));
        Assert.Equal(124, await ExitCodeAsync("lock", "renew", "manual", lease));
        Assert.Equal(125, await ExitCodeAsync("lock", "release", "manual", "null"));
    }

    [Fact]
    public async Task Message_is_enqueued_dequeued_returned_and_acknowledged()
    {
        Assert.Equal(125, await ExitCodeAsync("queue", "enqueue", "manual", "1,\"priority\":9"));
        Assert.Equal(0, await ExitCodeAsync("queue", "enqueue", "manual", "{\n\"to\":1}"));

        string[] first = (await Lockctl.RunAsync(service.Address, "queue", "dequeue", "manual")).Output.Split('\t');
        Assert.Equal("{ \"to\":1}", first[1]);
        Assert.Equal(0, await ExitCodeAsync("queue", "nack", "manual", first[0]));
        string[] second = (await Lockctl.RunAsync(service.Address, "queue", "dequeue", "manual", "--wait", "forever")).Output.Split('\t');
        Assert.Equal(0, await ExitCodeAsync("queue", "ack", "manual", second[0]));
        Assert.Equal(75, await ExitCodeAsync("queue", "dequeue", "manual"));
    }

    [Theory]
    [InlineData("counter get missing")]
    [InlineData("queue pause missing")]
    public async Task Missing_resource_exits_with_66_and_not_with_the_code_for_try_again(string command) =>
        Assert.Equal(66, await ExitCodeAsync(command.Split(' ')));

    [Fact]
    public async Task Proxy_variable_applies_to_remote_hosts_but_not_to_loopback()
    {
        // The service plays the proxy for the remote host, and rejects the foreign Host header. Nothing listens on the other proxy.
        await using Lockctl remote = Lockctl.Start(
            new Uri("http://locks.invalid"),
            [$"http_proxy={service.Address}"],
            ["counter", "increment", "proxied"]
        );
        await using Lockctl local = Lockctl.Start(
            service.Address,
            [$"http_proxy=http://127.0.0.1:{FreePort.Next()}", "no_proxy=", "NO_PROXY="],
            ["counter", "increment", "direct"]
        );

        Assert.Equal(0, await local.EndAsync());
        Assert.Contains(ErrorCodes.ForbiddenHost, await remote.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("election campaign outlasting -- true")]
    [InlineData("run outlasting --once-per 1d -- true")]
    public async Task Unlimited_wait_survives_a_70_second_outage(string command)
    {
        Task outage = service.SimulateOutageAsync(TimeSpan.FromSeconds(70));

        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, command.Split(' '));

        await outage;
        Assert.Equal(0, exitCode);
        Assert.Contains("Retrying until the wait ends.", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no-such-program", 127, "lockctl: no-such-program: command not found")]
    [InlineData("./no-such-program", 127, "lockctl: ./no-such-program: no such file")]
    [InlineData("/etc/passwd", 126, "lockctl: /etc/passwd: Permission denied")]
    public async Task Program_that_cannot_start_is_reported_like_in_a_shell(string program, int expected, string message)
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, "run", "free", "--", program);

        Assert.Equal((expected, message), (exitCode, errors));
    }

    [Fact]
    public async Task Force_release_names_the_previous_holder()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, Owner = "billing-7" });
        await using LockHandle? held = await client.Locks.TryAcquireAsync("stuck");

        Assert.Equal(
            (0, "", "lockctl: revoked stuck from billing-7."),
            await Lockctl.RunAsync(service.Address, "lock", "force-release", "stuck")
        );
        Assert.Equal((0, "", "lockctl: stuck was not held."), await Lockctl.RunAsync(service.Address, "lock", "force-release", "stuck"));
    }

    [Fact]
    public async Task The_key_is_in_the_same_variable_for_all_clients()
    {
        using var recorder = new AuthorizationRecorder();
        LockServiceClient keyed;
        Environment.SetEnvironmentVariable("LOCKSERVICE_KEY", "secret");
        try
        {
            keyed = new LockServiceClient(new LockServiceOptions { Handler = recorder });
        }
        finally
        {
            Environment.SetEnvironmentVariable("LOCKSERVICE_KEY", null);
        }

        await using (keyed)
        {
            await Assert.ThrowsAnyAsync<LockServiceException>(() => keyed.Counters.GetAsync("c"));
        }

        Assert.Equal("Bearer secret", recorder.Authorization);
        string[] programs = Directory.GetFiles(Path.GetDirectoryName(Repository.File("examples/README.md"))!, "*old*ock.*");
        Assert.Equal(2, programs.Length);
        Assert.All(programs, program => Assert.Contains("LOCKSERVICE_KEY", File.ReadAllText(program), StringComparison.Ordinal));
    }

    private async Task<int> ExitCodeAsync(params string[] command) => (await Lockctl.RunAsync(service.Address, command)).ExitCode;

    private async Task<(int ExitCode, string Output)> ReadAsync(params string[] command)
    {
        (int exitCode, string output, _) = await Lockctl.RunAsync(service.Address, command);
        return (exitCode, output);
    }

    /// <summary>Records the credential of a request, and rejects the request.</summary>
    private sealed class AuthorizationRecorder : HttpMessageHandler
    {
        internal string? Authorization { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Authorization = request.Headers.Authorization?.ToString();
            var problem = new StringContent("""{"status":403,"code":"forbidden"}""", Encoding.UTF8, "application/problem+json");
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.Forbidden) { Content = problem });
        }
    }
}
