using System.Collections.Concurrent;
using System.Globalization;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// Simulates three machines that run the same cron jobs with <c>lockctl run --once-per</c>, which must run each job on only one of them per
/// period. The machines' wall clocks differ, and each machine starts a job by its own clock. With a small difference the machines stand by
/// for each other; with a large one, the job has finished when the next machine tries it. Some jobs fail, and some <c>lockctl</c> processes
/// are killed at random moments.
/// </summary>
internal sealed class JobFaultWorkload(FaultCluster cluster, long start, int seed) : IWorkload
{
    private const int Machines = FaultCluster.Size;
    private const int Killed = 128 + 9;

    /// <summary>
    /// The job's script. It logs its progress with the system uptime, which is the same for all processes and is not shifted by
    /// libfaketime.
    /// </summary>
    private const string Job = """
        note() { read -r now rest < /proc/uptime; echo "$caller $now $1 $LOCKSERVICE_PERIOD" >> "$0"; }
        caller=$1
        for step in $2; do note working; sleep 0.1; done
        [ "$3" = succeed ] && note done
        """;

    /// <summary>How much too early the counter that records a success may expire after faults.</summary>
    private static readonly TimeSpan s_early = TimeSpan.FromMilliseconds(300);

    /// <summary>Each job's period, and the difference between one machine's clock and the next.</summary>
    private static readonly (TimeSpan Period, TimeSpan Apart)[] s_jobs =
    [
        .. Enumerable.Repeat((TimeSpan.FromSeconds(40), TimeSpan.FromSeconds(1)), 2),
        .. Enumerable.Repeat((TimeSpan.FromMinutes(4), TimeSpan.FromSeconds(30)), 2),
    ];

    private readonly ServiceCaller _looks = new([.. cluster.Instances.Select(instance => instance.Http)]);
    private readonly TimeSpan _sinceBoot = Uptime(File.ReadAllText("/proc/uptime")) - TimeProvider.System.GetElapsedTime(start);
    private readonly ConcurrentQueue<(string Id, JobCaller Caller)> _callers = new();
    private ILookup<string, string> _notes = Array.Empty<string>().ToLookup(line => line);

    public string Name => "jobs";

    public long Operations => _callers.Count;

    public IReadOnlyDictionary<string, int> Unknown => new Dictionary<string, int>();

    private TimeSpan Now => TimeProvider.System.GetElapsedTime(start);

    public async Task RunAsync(CancellationToken stop)
    {
        string notes = Path.GetTempFileName();
        await Task.WhenAll(
            s_jobs.SelectMany(
                (job, number) =>
                    Enumerable
                        .Range(0, Machines)
                        .Select(machine =>
                            KeepTryingAsync(
                                NameOf(number),
                                job.Period,
                                machine,
                                machine * job.Apart,
                                notes,
                                new Random((seed * 100) + (number * Machines) + machine),
                                stop
                            )
                        )
            )
        );
        _notes = (await File.ReadAllLinesAsync(notes, CancellationToken.None)).ToLookup(line => line.Split(' ')[0]);
        File.Delete(notes);
    }

    public Task<bool> HasSettledAsync() => LockFaultWorkload.AreFreeAsync(_looks, s_jobs.Select((_, number) => NameOf(number)));

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [JobChecker.Check([.. _callers.Select(process => WithWork(process.Id, process.Caller))], s_early)];

    private static string NameOf(int job) => string.Create(CultureInfo.InvariantCulture, $"job-{job}");

    private async Task KeepTryingAsync(
        string job,
        TimeSpan period,
        int machine,
        TimeSpan clockLag,
        string notes,
        Random random,
        CancellationToken stop
    )
    {
        for (TimeSpan next = Now + clockLag; ; next += period)
        {
            TimeSpan pause = next + Nemesis.Between(random, 0, 1) - Now;
            await Task.Delay(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, TimeProvider.System, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
            {
                return;
            }

            _callers.Enqueue(await TryAsync(job, period, machine, clockLag, notes, random));
        }
    }

    private async Task<(string Id, JobCaller Caller)> TryAsync(
        string job,
        TimeSpan period,
        int machine,
        TimeSpan clockLag,
        string notes,
        Random random
    )
    {
        string id = Guid.NewGuid().ToString("N");
        string steps = string.Join(' ', Enumerable.Range(0, random.Next(1, 20)));
        string ending = random.Next(5) == 0 ? "fail" : "succeed";
        TimeSpan untilKilled = random.Next(4) == 0 ? Nemesis.Between(random, 0.2, 4) : Timeout.InfiniteTimeSpan;
        TimeSpan invoked = Now;
        string firstPeriod = CurrentPeriod(period, clockLag);
        await using Lockctl lockctl = Lockctl.Start(
            new Uri($"http://127.0.0.1:{cluster.Instances[machine].Front.Port}"),
            WallClock.OffBy(-clockLag),
            ["run", job, "--once-per", $"{period.TotalSeconds}s", "--ttl", "12s", "--", "sh", "-c", Job, notes, id, steps, ending]
        );
        Task<int> exit = lockctl.EndAsync();
        if (!await Eventually.EndsWithinAsync(exit, untilKilled))
        {
            await lockctl.SignalAsync("KILL");
        }

        int exitCode = await exit;
        WallClock.CleanUp(lockctl.Id);
        return (
            id,
            new JobCaller
            {
                Job = job,
                Invoked = invoked,
                Ended = Now,
                Remembered = 30 * period,
                ExitCode = exitCode == Killed ? null : exitCode,
                Period = firstPeriod,
                LastPeriod = CurrentPeriod(period, clockLag),
            }
        );
    }

    private JobCaller WithWork(string id, JobCaller caller)
    {
        string[][] notes = [.. _notes[id].Select(line => line.Split(' '))];
        return notes.Length == 0
            ? caller with
            {
                IsSkipped = caller.ExitCode == 0,
            }
            : caller with
            {
                Work = (Uptime(notes[0][1]) - _sinceBoot, Uptime(notes[^1][1]) - _sinceBoot),
                IsDone = notes[^1][2] == "done",
                Period = notes[0][3],
                LastPeriod = null,
            };
    }

    /// <summary>Parses an uptime in the format of <c>/proc/uptime</c>.</summary>
    private static TimeSpan Uptime(string text) => TimeSpan.FromSeconds(double.Parse(text.Split(' ')[0], CultureInfo.InvariantCulture));

    /// <summary>Names the period on a machine's clock, because <c>lockctl</c> prints nothing when it skips the job.</summary>
    private static string CurrentPeriod(TimeSpan period, TimeSpan clockLag)
    {
        DateTime now = TimeProvider.System.GetUtcNow().UtcDateTime - clockLag;
        return $"{now.AddTicks(-(now.Ticks % period.Ticks)):s}Z";
    }
}
