using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The semaphore workload. Clients take one to three permits from three semaphores, while another client changes the limits.
/// </summary>
internal sealed class SemaphoreFaultWorkload(ServiceCaller caller, ServerLogs? logs, long start, int seed) : IWorkload
{
    private const int Workers = 12;
    private const int MostPermits = 6;

    private static readonly string[] s_names = ["permits-0", "permits-1", "permits-2"];

    private readonly LockHistory _history = new(start);
    private readonly ConcurrentQueue<PermitChange> _changes = new();
    private int _owners;

    public string Name => "semaphores";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => OpenLockCalls.Of(_history);

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        var random = new Random(seed);
        foreach (string name in s_names)
        {
            await SetAsync(random, name, grace.Over);
        }

        await Task.WhenAll([
            .. Enumerable.Range(1, Workers).Select(worker => WorkAsync(new Random(seed + worker), stop, grace.Over)),
            ChangeAsync(random, stop, grace.Over),
        ]);
    }

    public async Task<bool> HasSettledAsync()
    {
        foreach (string name in s_names)
        {
            Reply? state = await caller.GetAsync(0, PathOf(name));
            if (state?.Status != HttpStatusCode.OK || state.Number("available") != state.Number("limit") || state.Number("queueLength") > 0)
            {
                return false;
            }
        }

        return true;
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            PermitChecker.Check(_history, _changes),
            logs?.Check(_history, _changes) ?? ServerLogs.None,
            TokenChecker.Check(_history),
            LeaseChecker.Check(_history, TimeSpan.MaxValue),
            LockFaultWorkload.Responses(caller),
        ];

    private static string PathOf(string name) => $"/v1/semaphores/{name}";

    private async Task ChangeAsync(Random random, CancellationToken stop, CancellationToken giveUp)
    {
        while (!stop.IsCancellationRequested)
        {
            await ServiceCaller.PauseAsync(200, 2_000);
            await SetAsync(random, s_names[random.Next(s_names.Length)], giveUp);
        }
    }

    private async Task SetAsync(Random random, string name, CancellationToken giveUp)
    {
        int limit = random.Next(2, MostPermits + 1);
        var body = new { limit };
        TimeSpan invoked = _history.Now;
        Reply? reply = (
            await caller.SettleAsync(random.Next(caller.Count), PathOf(name), body, Guid.NewGuid().ToString(), giveUp, HttpMethod.Put)
        ).Reply;
        caller.Judge(reply, $"Setting {name}");
        _changes.Enqueue(new PermitChange(name, invoked, limit, reply?.Version));
    }

    private async Task WorkAsync(Random random, CancellationToken stop, CancellationToken giveUp)
    {
        while (!stop.IsCancellationRequested)
        {
            string name = s_names[random.Next(s_names.Length)];
            TimeSpan ttl = Between(random, 1_000, 4_000);
            TimeSpan wait = random.Next(4) == 0 ? TimeSpan.Zero : Between(random, 200, 4_000);
            var asked = new LockOperation
            {
                Call = LockCall.Acquire,
                Lock = name,
                Owner = string.Create(CultureInfo.InvariantCulture, $"owner-{Interlocked.Increment(ref _owners)}"),
                Shared = true,
                Instance = random.Next(caller.Count),
                Invoked = _history.Now,
                Completed = default,
                Outcome = default,
                Ttl = ttl,
                Wait = wait,
                Permits = random.Next(3) == 0 ? random.Next(2, 4) : 1,
            };
            var body = new
            {
                permits = asked.Permits,
                owner = asked.Owner,
                ttlMs = (long)ttl.TotalMilliseconds,
                waitMs = (long)wait.TotalMilliseconds,
            };

            // The request may exceed the current limit: that is a 400 on arrival, or a 409 if the limit is lowered while it waits.
            LockOperation granted = await AskAsync(asked, "acquire", body, wait, 400, 409, 429);
            if (granted.Outcome == CallOutcome.Done)
            {
                await HoldAsync(random, granted, giveUp);
            }
            else
            {
                await ServiceCaller.PauseAsync(20, 150);
            }
        }
    }

    private async Task HoldAsync(Random random, LockOperation granted, CancellationToken giveUp)
    {
        LockOperation Later(LockCall call) =>
            granted with
            {
                Call = call,
                Instance = random.Next(caller.Count),
                Invoked = _history.Now,
                Waited = TimeSpan.Zero,
            };
        switch (random.Next(20))
        {
            case 0:
                // The holder vanishes without releasing.
                return;
            case 1:
                await Task.Delay(granted.Ttl + Between(random, 0, 500), TimeProvider.System, CancellationToken.None);
                break;
            case 2 or 3:
                await AskAsync(Later(LockCall.Renew), "renew", new { leaseId = granted.LeaseId }, default, 410);
                break;
            default:
                await ServiceCaller.PauseAsync(0, 15);
                break;
        }

        if (random.Next(5) > 0)
        {
            await AskAsync(Later(LockCall.Release), "release", new { leaseId = granted.LeaseId }, default, 410);
            return;
        }

        LockOperation release = Later(LockCall.Release);
        Record(
            release,
            (
                await caller.SettleAsync(
                    release.Instance,
                    $"{PathOf(granted.Lock)}/release",
                    new { leaseId = granted.LeaseId },
                    $"release-{granted.Owner}",
                    giveUp
                )
            ).LeaseEndReply,
            410
        );
    }

    private async Task<LockOperation> AskAsync(LockOperation asked, string verb, object body, TimeSpan wait, params int[] refusals) =>
        Record(
            asked,
            await caller.PostAsync(asked.Instance, $"{PathOf(asked.Lock)}/{verb}", body, key: null, wait, hangUp: CancellationToken.None),
            refusals
        );

    private LockOperation Record(LockOperation asked, Reply? reply, params int[] refusals)
    {
        LockOperation recorded = asked with
        {
            Completed = _history.Now,
            Status = (int)(reply?.Status ?? 0),
            Outcome = caller.Judge(reply, asked, refusals),
        };
        if (recorded.Outcome == CallOutcome.Done && reply!.Status == HttpStatusCode.OK)
        {
            recorded = recorded with
            {
                LeaseId = reply.Text("leaseId"),
                Token = reply.Number("fencingToken"),
                Ttl = TimeSpan.FromMilliseconds(reply.Number("ttlMs")),
                Waited = TimeSpan.FromMilliseconds(reply.Number("waitedMs")),
            };
        }

        _history.Add(recorded);
        return recorded;
    }

    private static TimeSpan Between(Random random, int least, int most) => TimeSpan.FromMilliseconds(random.Next(least, most));
}
