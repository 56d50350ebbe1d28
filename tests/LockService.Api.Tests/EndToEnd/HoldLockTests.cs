using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>
/// The guarantees of <c>examples/hold-lock.sh</c>. Both platforms run in one test, because most of the time is spent waiting for leases.
/// </summary>
[Trait("Category", "Integration")]
public sealed class HoldLockTests() : InProcessClusterTests(1), IDisposable
{
    private const string ExitWithZeroOnSigterm = "trap 'exit 0' TERM; ";

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-examples-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_job_never_outlives_its_lock()
    {
        IReadOnlyList<HoldLockProgram> programs = await HoldLockProgram.BuildAllAsync(_directory);
        using var link = new Link(Cluster.One.Address.Port);
        using var diverted = new Link(Cluster.One.Address.Port);
        await using LoginProxy proxy = await LoginProxy.StartAsync();
        var cutOff = new List<HeldJob>();
        var suspendedJobs = new List<HeldJob>();
        var takeovers = new List<Task>();
        try
        {
            // Start them sequentially: start-up is CPU-bound, and their requests have deadlines.
            foreach (HoldLockProgram program in programs)
            {
                await RunsNoJobWithoutTheLockAsync(program);
                await EndsWithTheJobAsync(program);
                await EndsTheJobWhenToldToEndAsync(program);
                await EndsTheJobWhenKilledAsync(program);
                await FailsIfTheLeaseWasRevokedAsync(program);
                // These jobs ignore SIGTERM, so only SIGKILL stops them.
                HeldJob suspended = await StartAsync(program, "suspended", Cluster.One.Address, "trap '' TERM; ");
                suspendedJobs.Add(suspended);
                await suspended.SignalAsync("STOP");
                takeovers.Add(HasGoneWhileSuspendedAsync(suspended));
                cutOff.Add(await StartAsync(program, "cut-off", new Uri($"http://127.0.0.1:{link.Port}"), "trap '' TERM; "));

                cutOff.Add(await StartAsync(program, "redirected", new Uri($"http://127.0.0.1:{diverted.Port}"), ExitWithZeroOnSigterm));
            }

            await Task.WhenAll(cutOff.Select(job => RenewedAsync(job.Lock)));
            link.Stall();
            diverted.Retarget(proxy.Port);
            await Task.WhenAll([.. cutOff.Select(HasGoneBeforeTheNextHolderAsync), .. takeovers]);
        }
        finally
        {
            cutOff.ForEach(job => job.Dispose());
            suspendedJobs.ForEach(job => job.Dispose());
        }
    }

    [Fact]
    public async Task Final_error_exits_with_125_instead_of_asking_for_a_retry()
    {
        foreach (HoldLockProgram program in await HoldLockProgram.BuildAllAsync(_directory))
        {
            using HeldJob job = HeldJob.Start(program, _directory, "*", Cluster.One.Address, "echo > $0");

            Assert.Equal((125, false), (await job.ExitedAsync(), job.Runs));
        }
    }

    [Theory]
    [InlineData("read locks/report", "use counters/report:*")]
    [InlineData("use locks/report", "read counters/report:*")]
    public async Task Cron_script_fails_before_the_job_if_its_key_lacks_a_permission(params string[] permissions)
    {
        await using var service = new KeyedService();
        await service.InitializeAsync();
        string key = (await service.AddAsync(("cron", permissions)))[0].Text;
        await File.WriteAllTextAsync(Path.Combine(_directory, ".curlrc"), $"oauth2-bearer = {key}");

        await using Lockctl script = StartCronScript(service.Instance.Address.Port, "touch started");

        Assert.Equal((1, false), (await script.EndAsync(), File.Exists(Path.Combine(_directory, "started"))));
        Assert.Contains("You lack the permission", await script.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cron_script_fails_if_only_a_proxy_confirms_that_the_run_is_recorded()
    {
        await using LoginProxy proxy = await LoginProxy.StartAsync();
        using var link = new Link(Cluster.One.Address.Port);
        await using Lockctl script = StartCronScript(link.Port, "touch started; until [ -e end ]; do sleep 0.05; done");
        await Eventually.TrueAsync("the job runs", () => File.Exists(Path.Combine(_directory, "started")));

        link.Retarget(proxy.Port);
        await File.WriteAllTextAsync(Path.Combine(_directory, "end"), "");

        Assert.Equal(1, await script.EndAsync());
        Assert.Contains("Could not record the run.", await script.Errors, StringComparison.Ordinal);
    }

    /// <summary>Starts the cron tutorial's <c>once.sh</c>. Its curl commands read their options from <c>.curlrc</c> in the directory.</summary>
    private Lockctl StartCronScript(int port, string job)
    {
        DocumentExample create = DocumentSection
            .Read("docs/tutorials/cron-job.md")
            .Single()
            .Examples.Single(example => example.Command.StartsWith("cat > once.sh", StringComparison.Ordinal));
        string script = $"""
            cd "$CURL_HOME"
            ln -s "$0" examples
            printf '#!/bin/sh\n%s\n' "$1" > report.sh
            chmod +x report.sh
            {create.Command}
            LOCKSERVICE_URL=http://127.0.0.1:{port} exec ./once.sh
            """;
        return Lockctl.StartCommand(
            Cluster.One.Address,
            [$"CURL_HOME={_directory}", "sh", "-ec", script, Repository.File("examples"), job]
        );
    }

    private async Task RunsNoJobWithoutTheLockAsync(HoldLockProgram program)
    {
        using HeldJob job = HeldJob.Start(program, _directory, "refused", new Uri($"http://127.0.0.1:{FreePort.Next()}"), "echo > $0");

        Assert.Equal(75, await job.ExitedAsync());
        Assert.False(job.Runs, $"{program.Language}: the job ran without the lock");
    }

    /// <summary>Checks that the program exits with the job's code, leaves no process behind and releases the lock.</summary>
    private async Task EndsWithTheJobAsync(HoldLockProgram program)
    {
        using HeldJob job = HeldJob.Start(program, _directory, "ends", Cluster.One.Address, "sleep 600 & echo $! > $0; exit 7");

        Assert.Equal(7, await job.ExitedAsync());
        Assert.True(job.HasGone, $"{program.Language}: a process of the job is still running");
        await ExpectReleasedAsync(job);
    }

    private async Task FailsIfTheLeaseWasRevokedAsync(HoldLockProgram program)
    {
        string revoke = $"curl -fs -X DELETE \"$LOCKSERVICE_URL/v1/locks/{program.Language}-revoked?force=true\"";
        using HeldJob job = HeldJob.Start(program, _directory, "revoked", Cluster.One.Address, revoke);

        Assert.Equal(124, await job.ExitedAsync());
    }

    private async Task EndsTheJobWhenToldToEndAsync(HoldLockProgram program)
    {
        using HeldJob job = await StartAsync(program, "told", Cluster.One.Address, ExitWithZeroOnSigterm);

        await job.SignalAsync("TERM");

        Assert.NotEqual(0, await job.ExitedAsync());
        Assert.True(job.HasGone, $"{program.Language}: the job is still running");
        await ExpectReleasedAsync(job);
    }

    private async Task EndsTheJobWhenKilledAsync(HoldLockProgram program)
    {
        using HeldJob job = await StartAsync(program, "killed", Cluster.One.Address);

        await job.SignalAsync("KILL");

        await Eventually.TrueAsync($"{program.Language}: the job has exited", () => job.HasGone);
        Assert.True(
            (bool)(await Caller.GetAsync($"/v1/locks/{job.Lock}")).Json["held"]!,
            $"{program.Language}: the lock was released before the job had exited"
        );
    }

    /// <summary>Starts a job of two processes that runs longer than any test.</summary>
    private async Task<HeldJob> StartAsync(HoldLockProgram program, string name, Uri service, string first = "")
    {
        HeldJob job = HeldJob.Start(program, _directory, name, service, first + "sleep 600 & echo $$ $! > $0; wait");
        await Eventually.TrueAsync($"{program.Language}: the job runs", () => job.Runs, TimeSpan.FromMinutes(1));
        return job;
    }

    private async Task RenewedAsync(string name)
    {
        using EventReader events = await EventReader.OpenAsync(Cluster.One.Http, $"/v1/locks/{name}/events");
        while ((await events.NextAsync()).Event != "renewed") { }
    }

    private async Task HasGoneBeforeTheNextHolderAsync(HeldJob job)
    {
        (await Caller.PostAsync($"/v1/locks/{job.Lock}/acquire", """{"waitMs":120000}""")).Expect(200);

        Assert.True(job.HasGone, $"{job.Lock}: the job was still running when the next client acquired the lock");
        Assert.Equal(124, await job.ExitedAsync());
    }

    private async Task HasGoneWhileSuspendedAsync(HeldJob job)
    {
        (await Caller.PostAsync($"/v1/locks/{job.Lock}/acquire", """{"waitMs":120000}""")).Expect(200);

        Assert.True(job.HasGone, $"{job.Lock}: the job was still running when the next client acquired the lock");
    }

    /// <summary>
    /// Waits for the release, which on a slow machine can be applied after the program has stopped waiting for its response.
    /// </summary>
    private async Task ExpectReleasedAsync(HeldJob job)
    {
        await Eventually.TrueAsync($"{job.Lock} is released", () =>
            Cluster
                .One.AuditTail()
                .Any(line =>
                    line.Contains("was released", StringComparison.Ordinal) && line.Contains($"\"{job.Lock}\"", StringComparison.Ordinal)
                )
        );
        Assert.False((bool)(await Caller.GetAsync($"/v1/locks/{job.Lock}")).Json["held"]!, $"{job.Lock} is still held");
    }
}
