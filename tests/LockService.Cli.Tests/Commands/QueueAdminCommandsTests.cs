using System.Net;
using System.Net.Sockets;
using LockService.Client;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>The commands that pause, inspect and repair a queue.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class QueueAdminCommandsTests(ServiceFixture service)
{
    [Fact]
    public async Task Queue_is_administered_with_lockctl()
    {
        await using LockServiceClient client = service.NewClient();
        IReadOnlyList<EnqueueResult> sent = await client.Queues.EnqueueAllAsync(
            "by-hand",
            [Message("1"), Message("2"), Message("3"), Message("4") with { DelayMs = 600_000 }]
        );
        string[] ids = [.. sent.Select(message => message.MessageId)];

        Assert.Equal("paused, 3 ready", await RunAsync("pause", "by-hand", "--reason", "the mail server is down"));
        Assert.True((await client.Queues.GetAsync("by-hand"))!.Paused);
        Assert.Contains("paused", await RunAsync("get", "by-hand"), StringComparison.Ordinal);
        Assert.Matches("by-hand .* paused", await RunAsync("list"));
        Assert.Equal("resumed, 3 ready", await RunAsync("resume", "by-hand"));
        Assert.DoesNotContain("paused", await RunAsync("get", "by-hand"), StringComparison.Ordinal);
        Assert.Equal("", await RunAsync("reschedule", "by-hand", ids[3]));
        Assert.Equal("", await RunAsync("reschedule", "by-hand", ids[0], "--delay", "5m"));
        Assert.Equal("", await RunAsync("delete-message", "by-hand", ids[1]));
        Assert.Equal([ids[2], ids[3]], (await RunAsync("messages", "by-hand", "--json")).Split('\n').Select(line => line.Split('"')[3]));
        Assert.Equal("0 redriven", await RunAsync("redrive", "by-hand", "--all"));
        Assert.Equal("2 purged", await RunAsync("purge", "by-hand", "--state", "ready"));
        Assert.Equal("1 purged", await RunAsync("purge", "by-hand", "--state", "all"));

        async Task<string> RunAsync(params string[] arguments)
        {
            (int exitCode, string output, string errors) = await Lockctl.RunAsync(service.Address, ["queue", .. arguments]);
            Assert.Equal((0, ""), (exitCode, errors));
            return output;
        }
    }

    [Fact]
    public async Task Set_changes_only_the_given_settings_and_get_shows_them()
    {
        await QueueAsync("set tuned --max-deliveries 0 --on-dead-letter continue --max-hold 10m");
        await QueueAsync("set tuned --max-length 7 --backoff 90s");

        (_, string output, _) = await QueueAsync("get tuned");

        Assert.Matches("max-length +7\nmax-deliveries +0\nbackoff +90s\nmax-backoff +5m\non-dead-letter +continue\n", output);
        Assert.Matches("max-hold +10m", output);
    }

    [Theory]
    [InlineData(10, "It is deleted in (59|60) min")]
    [InlineData(120, "It returns in (59|60) min.* Its TTL ends in ")]
    public async Task Revocation_promises_no_return_after_the_TTL_of_the_message(int minutes, string expected)
    {
        await using LockServiceClient client = service.NewClient();
        string queue = $"ttl-{minutes}";
        EnqueueResult sent = await client.Queues.EnqueueAsync(queue, 1, new EnqueueOptions { Ttl = TimeSpan.FromMinutes(minutes) });
        Assert.Equal(0, (await QueueAsync($"dequeue {queue} --ttl 1h")).ExitCode);

        Assert.Matches(expected, (await QueueAsync($"revoke {queue} {sent.MessageId}")).Errors);
    }

    [Fact]
    public async Task Hung_consumer_is_found_and_its_delivery_is_revoked()
    {
        string id = (await QueueAsync("enqueue hung 1")).Output;
        string lease = (await QueueAsync("dequeue hung --ttl 1h --owner mailer-1")).Output.Split('\t')[0];

        Assert.Matches(@"HELD BY +HELD FOR.*\n.* mailer-1 +[\d.]+ s", (await QueueAsync("messages hung --state leased")).Output);
        Assert.Matches(
            $"queues +hung +mailer-1 +consumer +{id}$",
            (await Lockctl.RunAsync(service.Address, "owner", "get", "mailer-1")).Output
        );
        Assert.Equal(125, (await QueueAsync($"revoke hung {id} --if-version other")).ExitCode);
        Assert.Matches(
            $"^lockctl: revoked message {id} from mailer-1. It returns in (59|60) min",
            (await QueueAsync($"revoke hung {id}")).Errors
        );
        Assert.Equal(124, (await QueueAsync($"ack hung {lease}")).ExitCode);
        Assert.Matches($"{id} +revoked", (await QueueAsync("messages hung --state leased")).Output);
        Assert.Equal(75, (await QueueAsync("dequeue hung")).ExitCode);
        await QueueAsync("set hung --backoff 1m");
        Assert.Matches("It returns at .*Z.$", (await QueueAsync($"revoke hung {id} --force")).Errors);
    }

    [Fact]
    public async Task Revocation_of_the_last_delivery_promises_no_return()
    {
        await QueueAsync("set last --max-deliveries 1");
        string id = (await QueueAsync("enqueue last 1")).Output;
        await QueueAsync("dequeue last --ttl 1h");

        Assert.Contains("It becomes a dead letter in", (await QueueAsync($"revoke last {id}")).Errors, StringComparison.Ordinal);
        Assert.Contains("is now dead", (await QueueAsync($"revoke last {id} --force")).Errors, StringComparison.Ordinal);
        Assert.EndsWith("dead letters", (await QueueAsync("list --prefix last")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blocked_group_is_listed_and_cancelled_without_the_other_groups()
    {
        string dead = (await QueueAsync("enqueue cancelled 1 --group-id a&b")).Output;
        await QueueAsync($"nack cancelled {(await QueueAsync("dequeue cancelled --ttl 1h")).Output.Split('\t')[0]} --outcome rejected");
        string waiting = (await QueueAsync("enqueue cancelled 2 --group-id a&b")).Output;
        string other = (await QueueAsync("enqueue cancelled 3 --group-id other")).Output;

        Assert.Matches(
            $"BLOCKED BY DEAD LETTER.*\n{dead} +dead .* a&b +yes +1\n{waiting} .* a&b +{dead} +2$",
            (await QueueAsync("messages cancelled --group-id a&b")).Output
        );
        Assert.Equal(125, (await QueueAsync("purge cancelled --state all --group-id ")).ExitCode);
        Assert.Equal(125, (await QueueAsync("purge cancelled --state all --group-id a&b --if-count 3")).ExitCode);
        Assert.Equal((0, "2 purged", ""), await QueueAsync("purge cancelled --state all --group-id a&b --if-count 2"));

        Assert.Matches($"^MESSAGE.* GROUP .*\n{other} .* other +3$", (await QueueAsync("messages cancelled")).Output);
    }

    [Fact]
    public async Task Cancelling_a_group_fails_while_one_of_its_messages_is_leased()
    {
        string running = (await QueueAsync("enqueue running 1 --group-id g")).Output;
        await QueueAsync("enqueue running 2 --group-id g");
        await QueueAsync("dequeue running --ttl 1h --owner mailer-1");
        Assert.Equal((0, "0 purged", ""), await QueueAsync("purge running --state dead --group-id g"));

        (int exitCode, string output, string errors) = await QueueAsync("purge running --state all --group-id g");

        Assert.Equal((125, "1 purged"), (exitCode, output));
        Assert.Contains("\n  lockctl queue delete-message --force running", errors, StringComparison.Ordinal);
        Assert.Matches($"\n{running} +leased .* mailer-1 .*$", (await QueueAsync("messages running --group-id g")).Output);
        await QueueAsync($"delete-message --force running {running}");
        Assert.Equal((0, "0 purged", ""), await QueueAsync("purge running --state all --group-id g"));
    }

    [Fact]
    public async Task Delay_that_changes_the_order_of_a_group_needs_force()
    {
        string first = (await QueueAsync("enqueue overtaken 1 --group-id g")).Output;
        string second = (await QueueAsync("enqueue overtaken 2 --group-id g")).Output;
        await QueueAsync($"nack overtaken {(await QueueAsync("dequeue overtaken --ttl 1h")).Output.Split('\t')[0]} --outcome released");

        (int exitCode, _, string errors) = await QueueAsync($"reschedule overtaken {second} --delay 5m");

        Assert.Equal(125, exitCode);
        Assert.Matches("overtake.*--force", errors);
        Assert.Equal((0, "", ""), await QueueAsync("messages overtaken --state delayed"));
        Assert.Equal((0, "", ""), await QueueAsync($"reschedule overtaken {first} --delay 5m"));
        Assert.Equal((0, "", ""), await QueueAsync($"reschedule overtaken {second} --delay 5m --force"));
    }

    [Fact]
    public async Task First_page_of_messages_is_printed_although_the_second_fails()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<(int ExitCode, string Output, string Errors)> listing = Lockctl.RunAsync(
            new Uri($"http://{listener.LocalEndpoint}"),
            "queue messages q --group-id g".Split(' ')
        );

        await RespondAsync(200, """{"items":[{"messageId":"first","state":"ready","body":1,"deliveries":[]}],"next":"a"}""");
        await RespondAsync(404, """{"status":404,"code":"not-found","detail":"The queue does not exist."}""");

        Assert.Equal(66, (await listing).ExitCode);
        Assert.Matches("^MESSAGE.*\nfirst +ready", (await listing).Output);

        async Task RespondAsync(int status, string body)
        {
            using TcpClient connection = await listener.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromMinutes(2));
            using var request = new StreamReader(connection.GetStream());
            while (await request.ReadLineAsync() is not (null or "")) { }

            string type = status == 200 ? "application/json" : "application/problem+json";
            string response =
                $"HTTP/1.1 {status} \r\nContent-Type: {type}\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}";
            await connection.GetStream().WriteAsync(System.Text.Encoding.UTF8.GetBytes(response));
        }
    }

    [Fact]
    public async Task Blocked_group_is_shown_and_one_dead_letter_is_redriven()
    {
        List<string> ids = [];
        foreach (string group in (string[])["order-7", "order-8"])
        {
            ids.Add((await QueueAsync($"enqueue blocked 1 --group-id {group}")).Output);
            string lease = (await QueueAsync("dequeue blocked --ttl 1h")).Output.Split('\t')[0];
            await QueueAsync($"nack blocked {lease} --outcome rejected");
        }

        await QueueAsync("enqueue blocked 2 --group-id order-7");

        Assert.Matches($"BLOCKED GROUP +BY DEAD LETTER\n(.*\n)?order-7 +{ids[0]}", (await QueueAsync("get blocked")).Output);
        Assert.Matches($"{ids[0]} .* order-7", (await QueueAsync("messages blocked --state dead")).Output);
        Assert.Matches("pass --all or --if-count", (await QueueAsync("redrive blocked")).Errors);
        Assert.Equal(125, (await QueueAsync("redrive blocked --all=")).ExitCode);
        Assert.Equal(125, (await QueueAsync($"redrive blocked --all {ids[0]}")).ExitCode);
        Assert.Equal((0, "1 redriven", ""), await QueueAsync($"redrive blocked {ids[0]}"));
        Assert.Equal(66, (await QueueAsync($"redrive blocked {ids[0]}")).ExitCode);
        Assert.Equal((0, "1 redriven", ""), await QueueAsync("redrive blocked --if-count 1"));
    }

    [Theory]
    [InlineData("queue purge q --state 7")]
    [InlineData("queue nack q lease --outcome 7")]
    public async Task Number_in_place_of_a_word_is_a_usage_error(string command) =>
        Assert.Equal(125, (await Lockctl.RunAsync(service.Address, command.Split(' '))).ExitCode);

    private Task<(int ExitCode, string Output, string Errors)> QueueAsync(string command) =>
        Lockctl.RunAsync(service.Address, ["queue", .. command.Split(' ')]);

    private static NewMessage Message(string body) => new() { Body = new JsonText(System.Text.Encoding.UTF8.GetBytes(body)) };
}
