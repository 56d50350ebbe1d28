using LockService.Cli.Tests.Jobs;
using LockService.Client;
using LockService.Contracts.Queues;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>The commands that send and receive messages, above all <c>lockctl queue consume</c>.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class QueueCommandTests(ServiceFixture service)
{
    [Fact]
    public async Task A_command_runs_for_each_message_until_it_succeeds()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Queues.EnqueueAllAsync(
            "letters",
            [new NewMessage { Body = new("\"a\""u8.ToArray()) }, new NewMessage { Body = new("\"b\""u8.ToArray()) }]
        );

        await using Lockctl worker = Lockctl.Start(
            service.Address,
            "queue",
            "consume",
            "letters",
            "--concurrency",
            "2",
            "--",
            "sh",
            "-c",
            "read body; echo $body $LOCKSERVICE_DELIVERY; [ $body = '\"a\"' ] || [ $LOCKSERVICE_DELIVERY = 2 ]"
        );
        await Eventually.TrueAsync("the queue is empty", async () =>
            await client.Queues.GetAsync("letters") is { Ready: 0, Delayed: 0, Leased: 0 }
        );
        await worker.SignalAsync("TERM");

        Assert.Equal(143, await worker.EndAsync());
        Assert.Equal(["\"a\" 1", "\"b\" 1", "\"b\" 2"], (await worker.Output).TrimEnd().Split('\n').Order());
    }

    [Fact]
    public async Task Job_that_always_hangs_becomes_a_dead_letter_and_overlaps_no_other_job_of_its_group()
    {
        // A job that finds the file locked overlaps another one. Each hanging delivery lasts until its lease has expired.
        const string Script = """
            lockctl queue set $NAME --max-hold 2s --max-deliveries 2 --backoff 0 --on-dead-letter continue > /dev/null 2>&1
            for body in 1 2; do lockctl queue enqueue $NAME $body --group-id one > /dev/null; done
            job='exec 9> ../running; flock -n 9 || echo overlap >> runs; read -r body; echo $body >> runs; [ $body = 2 ] || sleep 600'
            for worker in a b c; do lockctl queue consume $NAME --ttl 7s -- sh -c "$job" 2> /dev/null & done
            until grep -qs 2 runs; do sleep 0.1; done
            lockctl queue messages $NAME --state dead | grep -c 'Ran out of time'
            kill $(jobs -p); wait
            """;

        Assert.Equal("status 0\n1\nfile ./runs: 1\n1\n2", await ShellScript.RunAsync(service.Address, Script));
    }

    [Fact]
    public async Task Command_that_exits_with_0_after_a_signal_to_its_process_group_does_not_acknowledge()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Queues.EnqueueAsync("signalled", 1);

        await using var worker = Lockctl.Start(
            service.Address,
            "queue",
            "consume",
            "signalled",
            "--retry-delay",
            "1h",
            "--",
            "sh",
            "-c",
            "trap 'exit 0' TERM; kill 0"
        );

        await Eventually.TrueAsync("the message is returned", async () => await client.Queues.GetAsync("signalled") is { Delayed: 1 });
    }

    [Fact]
    public async Task Command_gets_the_trace_and_the_group_and_chooses_the_outcome_with_its_exit_code()
    {
        const string Trace = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01";
        await using LockServiceClient client = service.NewClient();
        string[] enqueue = ["queue", "enqueue", "outcomes", "65", "--group-id", "ada", "--deduplication-key", "a"];
        await using var producer = Lockctl.Start(service.Address, [$"TRACEPARENT={Trace}"], enqueue);
        Assert.Equal((0, ""), (await producer.EndAsync(), await producer.Errors));
        Assert.Contains("dropped as a duplicate", (await Lockctl.RunAsync(service.Address, enqueue)).Errors, StringComparison.Ordinal);
        await client.Queues.EnqueueAsync("outcomes", 75);
        await client.Queues.EnqueueAsync("outcomes", 1);

        await using var worker = Lockctl.Start(
            service.Address,
            ["TRACEPARENT=inherited"],
            [
                "queue",
                "consume",
                "outcomes",
                "--retry-delay",
                "1h",
                "--",
                "sh",
                "-c",
                "echo $LOCKSERVICE_GROUP_ID $TRACEPARENT; exit $(cat)",
            ]
        );
        await Eventually.TrueAsync("all are settled", async () =>
            await client.Queues.GetAsync("outcomes") is { DeadLettered: 1, Delayed: 2 }
        );
        await worker.SignalAsync("TERM");

        Assert.Equal($"ada {Trace}", (await worker.Output).Trim());
        string delayed = (await Lockctl.RunAsync(service.Address, "queue", "messages", "outcomes", "--state", "delayed")).Output;
        Assert.Matches(@" 1 +failed +The command exited with code 75\.", delayed);
        Assert.Matches(@" 1 +failed +The command exited with code 1\.", delayed);
    }

    [Theory]
    [InlineData("job", 127, "./job: no such file")]
    [InlineData("lockctl", 125, "could not start the guardian process")]
    public async Task Consumer_that_cannot_start_a_job_releases_the_message_and_exits(string deleted, int exitCode, string error)
    {
        string result = await ShellScript.RunAsync(
            service.Address,
            $"""
            cd ..; {Lockctl.CopyCommand}
            printf '#!/bin/sh\nrm {deleted}' > job; chmod +x job
            for i in 1 2 3; do lockctl queue enqueue $NAME $i; done > /dev/null
            timeout 60 ./lockctl queue consume $NAME -- ./job; status=$?
            for i in 2 3; do lockctl queue dequeue $NAME --wait 30s --ack --json | jq .deliveryCount; done
            exit $status
            """
        );

        Assert.StartsWith($"status {exitCode}\n1\n1\nstderr: lockctl: {error}", result, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-Sn 32", 40, "32")]
    [InlineData("-n 80", 30, "80\nstderr: lockctl: lowering --concurrency to 30, to fit the hard limit on open files (ulimit -Hn).")]
    public async Task Consumer_is_bound_only_by_the_hard_limit_on_open_files_and_its_jobs_keep_the_soft_limit(
        string limit,
        int together,
        string expected
    )
    {
        Assert.SkipUnless(Lockctl.IsNative, "The JIT's runtime needs more files, and raises the limit before lockctl can read it.");
        string queue = $"wide-{together}";
        await using LockServiceClient client = service.NewClient();
        await client.Queues.EnqueueAllAsync(queue, [.. Enumerable.Repeat(new NewMessage { Body = new("1"u8.ToArray()) }, 40)]);

        string result = await ShellScript.RunAsync(
            service.Address,
            $"""
            cd ..; : > limits; exec 9> gate; flock 9
            (ulimit {limit}; exec lockctl queue consume {queue} --concurrency 40 -- sh -c 'ulimit -Sn >> limits; flock -s gate true') &
            until [ $(wc -l < limits) = {together} ]; do sleep 0.05; done; flock -u 9
            until [ $(wc -l < limits) = 40 ]; do sleep 0.05; done
            uniq limits; kill $!; wait $!
            """
        );

        Assert.Equal($"status 143\n{expected}", result);
        Assert.True(await client.Queues.GetAsync(queue) is { Ready: 0, Delayed: 0, Leased: 0 });
    }

    [Fact]
    public async Task Nack_can_reject_a_message()
    {
        await using LockServiceClient client = service.NewClient();
        await client.Queues.EnqueueAsync("rejected", 1);
        string lease = (await Lockctl.RunAsync(service.Address, "queue", "dequeue", "rejected")).Output.Split('\t')[0];

        Assert.Equal((0, "", ""), await Lockctl.RunAsync(service.Address, "queue", "nack", "rejected", lease, "--outcome", "rejected"));

        Assert.True(await client.Queues.GetAsync("rejected") is { DeadLettered: 1 });
    }

    [Theory]
    [InlineData("exit 0")]
    [InlineData(":")]
    public async Task Command_that_outlasts_the_shutdown_timeout_is_stopped_and_its_message_is_returned(string onSigterm)
    {
        string queue = $"slow-{Guid.NewGuid():n}";
        string started = Path.Combine(Path.GetTempPath(), queue);
        await using LockServiceClient client = service.NewClient();
        await client.Queues.EnqueueAsync(queue, 1);
        string script = $"trap 'echo terminated; {onSigterm}' TERM; touch {started}; while :; do sleep 1 & wait; done";
        await using Lockctl worker = Lockctl.Start(
            service.Address,
            "queue",
            "consume",
            queue,
            "--shutdown-timeout",
            "100ms",
            "--",
            "sh",
            "-c",
            script
        );
        await Eventually.TrueAsync("the command runs", () => File.Exists(started));
        File.Delete(started);

        await worker.SignalAsync("TERM");

        Assert.Equal(143, await worker.EndAsync());
        Assert.Equal("terminated", (await worker.Output).Trim());
        Assert.True(await client.Queues.GetAsync(queue) is { Ready: 1, Leased: 0 });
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

    private async Task<int> ExitCodeAsync(params string[] command) => (await Lockctl.RunAsync(service.Address, command)).ExitCode;
}
