using System.Globalization;
using System.Net;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The group workload. Members take and return partitions, and then leave, crash, or restart under the same name, while observers read the
/// membership.
/// </summary>
internal sealed class GroupFaultWorkload(ServiceCaller caller, long start, int seed) : IWorkload
{
    private const int Groups = 2;
    private const int MembersPerGroup = 5;
    private const int Partitions = 16;

    private readonly WorkHistory _history = new(start);
    private int _processes;
    private int _unresolved;

    public string Name => "groups";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => new Dictionary<string, int> { ["unresolved"] = _unresolved };

    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAll([
            .. from @group in Enumerable.Range(0, Groups)
            from member in Enumerable.Range(0, MembersPerGroup)
            select RunMemberAsync(PathOf(@group), $"member-{member}", new Random(seed + (@group * MembersPerGroup) + member), stop),
            .. Enumerable.Range(0, Groups).Select(@group => ObserveAsync(PathOf(@group), stop)),
        ]);

    public async Task<bool> HasSettledAsync()
    {
        for (int i = 0; i < Groups; i++)
        {
            if (
                await caller.GetAsync(0, PathOf(i)) is not { Status: HttpStatusCode.OK } state
                || state.Body.GetProperty("members").GetArrayLength() > 0
            )
            {
                return false;
            }
        }

        return true;
    }

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) => [WorkChecker.Check(_history), LockFaultWorkload.Responses(caller)];

    private static string PathOf(int group) => string.Create(CultureInfo.InvariantCulture, $"/v1/groups/group-{group}");

    private async Task RunMemberAsync(string path, string name, Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            long ttl = random.Next(1_000, 4_000);
            var member = new WorkingMember(
                _history,
                path,
                string.Create(CultureInfo.InvariantCulture, $"{name}/{Interlocked.Increment(ref _processes)}")
            );
            TimeSpan sent = member.Now;
            if (
                await PostAsync(
                    random,
                    $"{path}/join",
                    new
                    {
                        member = name,
                        ttlMs = ttl,
                        weight = random.Next(1, 4),
                    }
                ) is
                { } joined
            )
            {
                member.Granted(sent, TimeSpan.FromMilliseconds(joined.Number("ttlMs") + joined.Number("waitedMs")));
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
                end.CancelAfter(random.Next(1_000, 20_000));
                string leaseId = joined.Text("leaseId");
                Task renewing = RenewAsync(member, path, leaseId, ttl, new Random(random.Next()), end);
                await WorkAsync(member, path, leaseId, random, end);
                await renewing;
                member.Stop();
                if (random.Next(3) == 0)
                {
                    await PostAsync(random, $"{path}/leave", new { leaseId });
                }
            }

            await ServiceCaller.PauseAsync(0, random.Next(3) == 0 ? 4_000 : 50);
        }
    }

    /// <summary>Polls for the assignment until the member stops or loses its lease.</summary>
    private async Task WorkAsync(WorkingMember member, string path, string leaseId, Random random, CancellationTokenSource end)
    {
        object[] released = [];
        long generation = 0;
        while (!end.IsCancellationRequested)
        {
            int wait = random.Next(2) * random.Next(1, 1_000);
            Reply? reply = await PostAsync(
                random,
                $"{path}/assignment",
                new
                {
                    leaseId,
                    partitions = Partitions,
                    released,
                    after = wait > 0 ? generation : 0,
                    waitMs = wait,
                },
                end,
                wait
            );
            int pause = 200;
            if (reply is not null)
            {
                generation = reply.Number("generation");
                member.Told(
                    generation,
                    reply
                        .Body.GetProperty("assigned")
                        .EnumerateArray()
                        .Select(owned => (owned.GetProperty("partition").GetInt32(), owned.GetProperty("fencingToken").GetInt64()))
                );
                released = [.. reply.Body.GetProperty("revoked").EnumerateArray()];
                pause = released.Length > 0 ? 1 : (int)reply.Number("syncAfterMs");
            }

            await ServiceCaller.PauseAsync(0, pause + 1);
        }
    }

    private async Task RenewAsync(WorkingMember member, string path, string leaseId, long ttl, Random random, CancellationTokenSource end)
    {
        while (!end.IsCancellationRequested)
        {
            await ServiceCaller.PauseAsync((int)ttl / 5, (int)ttl / 3);
            TimeSpan sent = member.Now;
            if (!end.IsCancellationRequested && await PostAsync(random, $"{path}/renew", new { leaseId }, end) is { } renewed)
            {
                member.Granted(sent, TimeSpan.FromMilliseconds(renewed.Number("ttlMs")));
            }
        }
    }

    /// <summary>
    /// Polls the group, and checks that its generation, a number that increases with every membership change, never decreases.
    /// </summary>
    private async Task ObserveAsync(string path, CancellationToken stop)
    {
        long generation = 0;
        for (int poll = 0; !stop.IsCancellationRequested; poll++)
        {
            string query = poll % 2 == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"?after={generation}&waitMs=500");
            if (await caller.GetAsync(poll, path + query) is { Status: HttpStatusCode.OK } state)
            {
                if (state.Number("generation") < generation)
                {
                    caller.Report($"The generation of {path} fell from {generation} to {state.Number("generation")}.");
                }

                generation = state.Number("generation");
            }

            await ServiceCaller.PauseAsync(20, 80);
        }
    }

    /// <returns>The response on success, otherwise null. If the lease is lost, <paramref name="end"/> is cancelled.</returns>
    private async Task<Reply?> PostAsync(Random random, string path, object body, CancellationTokenSource? end = null, int waitMs = 0)
    {
        Reply? reply = await caller.PostAsync(random.Next(caller.Count), path, body, wait: TimeSpan.FromMilliseconds(waitMs));
        CallOutcome outcome = caller.Judge(reply, path, 410, 429);
        if (outcome == CallOutcome.Unknown)
        {
            Interlocked.Increment(ref _unresolved);
        }

        if (reply?.Status == HttpStatusCode.Gone)
        {
            end?.Cancel();
        }

        return outcome == CallOutcome.Done ? reply : null;
    }
}
