using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The election workload. Each campaign uses a unique candidate name. Leaders proclaim values that start with their name and resign,
/// while observers read the current leader.
/// </summary>
internal sealed class ElectionFaultWorkload(ServiceCaller caller, long start, int seed) : IWorkload
{
    private const int Elections = 3;
    private const int Candidates = 10;

    private readonly LockHistory _history = new(start);
    private readonly ConcurrentQueue<Sighting> _sightings = new();
    private int _campaigns;

    public string Name => "elections";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => OpenLockCalls.Of(_history);

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await Task.WhenAll([
            .. Enumerable.Range(0, Candidates).Select(worker => CampaignAsync(new Random(seed + worker), stop)),
            .. Enumerable.Range(0, Elections).Select(election => LookAsync(election, stop)),
        ]);
    }

    public async Task<bool> HasSettledAsync()
    {
        for (int i = 0; i < Elections; i++)
        {
            Reply? state = await caller.GetAsync(0, PathOf(i));
            if (
                state?.Status != HttpStatusCode.OK
                || state.Body.GetProperty("leader").ValueKind != JsonValueKind.Null
                || state.Body.GetProperty("candidates").GetArrayLength() > 0
            )
            {
                return false;
            }
        }

        return true;
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            ExclusionChecker.Check(_history),
            TokenChecker.Check(_history),
            LeaseChecker.Check(_history, TimeSpan.MaxValue),
            CheckSightings(),
            LockFaultWorkload.Responses(caller),
        ];

    private static string PathOf(int election) => string.Create(CultureInfo.InvariantCulture, $"/v1/elections/election-{election}");

    private async Task CampaignAsync(Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            string candidate = string.Create(CultureInfo.InvariantCulture, $"candidate-{Interlocked.Increment(ref _campaigns)}");
            string path = PathOf(random.Next(Elections));
            TimeSpan ttl = Between(random, 1_000, 4_000);
            TimeSpan wait = random.Next(4) == 0 ? TimeSpan.Zero : Between(random, 200, 4_000);
            var asked = new LockOperation
            {
                Call = LockCall.Acquire,
                Lock = path,
                Owner = candidate,
                Instance = random.Next(caller.Count),
                Invoked = _history.Now,
                Completed = default,
                Outcome = default,
                Ttl = ttl,
                Wait = wait,
            };
            LockOperation elected = await AskAsync(
                asked,
                "campaign",
                new
                {
                    candidate,
                    value = candidate,
                    ttlMs = (long)ttl.TotalMilliseconds,
                    waitMs = (long)wait.TotalMilliseconds,
                },
                wait,
                409,
                429
            );
            if (elected.Outcome == CallOutcome.Done)
            {
                await LeadAsync(random, elected);
            }
            else
            {
                await ServiceCaller.PauseAsync(20, 150);
            }
        }
    }

    private async Task LeadAsync(Random random, LockOperation elected)
    {
        for (int i = random.Next(3); i > 0; i--)
        {
            Reply? reply = await caller.PostAsync(
                random.Next(caller.Count),
                $"{elected.Lock}/proclaim",
                new { leaseId = elected.LeaseId, value = $"{elected.Owner}/{i}" },
                hangUp: CancellationToken.None
            );
            caller.Judge(reply, elected, 410);
        }

        LockOperation Later(LockCall call) =>
            elected with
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
                await Task.Delay(elected.Ttl + Between(random, 0, 500), TimeProvider.System);
                break;
            case 2 or 3:
                await AskAsync(Later(LockCall.Renew), "renew", new { leaseId = elected.LeaseId }, default, 410);
                break;
        }

        await AskAsync(Later(LockCall.Release), "resign", new { leaseId = elected.LeaseId }, default, 410);
    }

    /// <summary>Sends a command, and records it as a lock operation so that the lock checkers apply.</summary>
    private async Task<LockOperation> AskAsync(LockOperation asked, string verb, object body, TimeSpan wait, params int[] refusals)
    {
        Reply? reply = await caller.PostAsync(
            asked.Instance,
            $"{asked.Lock}/{verb}",
            body,
            key: null,
            wait,
            hangUp: CancellationToken.None
        );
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
                Token = reply.Number("term"),
                Ttl = TimeSpan.FromMilliseconds(reply.Number("ttlMs")),
                Waited = TimeSpan.FromMilliseconds(reply.Number("waitedMs")),
            };
        }

        _history.Add(recorded);
        return recorded;
    }

    /// <summary>
    /// Reads the current leader from each instance in turn, and records what it sees. Every second read is a long poll that waits for a new
    /// leader, that is, for a term number higher than the last one seen.
    /// </summary>
    private async Task LookAsync(int election, CancellationToken stop)
    {
        long term = 0;
        for (int look = 0; !stop.IsCancellationRequested; look++)
        {
            string query = look % 2 == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"?after={term}&waitMs=500");
            Reply? reply = await caller.GetAsync(look, PathOf(election) + query);
            if (reply?.Status == HttpStatusCode.OK && reply.Body.GetProperty("leader") is { ValueKind: JsonValueKind.Object } leader)
            {
                long before = term;
                term = leader.GetProperty("term").GetInt64();
                _sightings.Enqueue(
                    new Sighting(
                        PathOf(election),
                        leader.GetProperty("candidate").GetString()!,
                        leader.GetProperty("value").GetString()!,
                        before,
                        term
                    )
                );
            }

            await ServiceCaller.PauseAsync(20, 80);
        }
    }

    /// <summary>
    /// Checks that the terms that an observer sees never decrease, that a leader is never shown with another candidate's value, and that a
    /// candidate whose campaign was rejected is never seen as the leader.
    /// </summary>
    private CheckReport CheckSightings()
    {
        HashSet<string> refused =
        [
            .. _history
                .Operations.Where(operation => operation is { Call: LockCall.Acquire, Status: 409 })
                .Select(operation => operation.Owner),
        ];
        var violations = new List<string>();
        foreach (Sighting seen in _sightings)
        {
            if (seen.Term < seen.TermBefore)
            {
                violations.Add($"The term fell from {seen.TermBefore}: {seen}.");
            }

            if (seen.Value != seen.Candidate && !seen.Value.StartsWith(seen.Candidate + "/", StringComparison.Ordinal))
            {
                violations.Add($"A leader had another candidate's value: {seen}.");
            }

            if (refused.Contains(seen.Candidate))
            {
                violations.Add($"A candidate was the leader although its campaign was rejected: {seen}.");
            }
        }

        return new CheckReport(
            "leaders",
            violations,
            new Dictionary<string, double> { ["sightings"] = _sightings.Count, ["not elected"] = refused.Count }
        );
    }

    private static TimeSpan Between(Random random, int least, int most) => TimeSpan.FromMilliseconds(random.Next(least, most));

    /// <param name="Election">The election.</param>
    /// <param name="Candidate">The observed leader.</param>
    /// <param name="Value">The leader's value.</param>
    /// <param name="TermBefore">The term in the same observer's previous sighting.</param>
    /// <param name="Term">The term.</param>
    private sealed record Sighting(string Election, string Candidate, string Value, long TermBefore, long Term);
}
