using System.Collections.Concurrent;
using System.Globalization;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>The rate limit workload. Clients take tokens, with or without waiting.</summary>
internal sealed class RateLimitFaultWorkload(ServiceCaller caller, long start, int seed) : IWorkload
{
    private const int Workers = 8;

    /// <summary>
    /// How much earlier than the limit allows a grant may occur after faults. Each instance's estimate of the cluster-wide shared clock may
    /// be off by up to 100 ms without being corrected.
    /// </summary>
    private static readonly TimeSpan s_apart = TimeSpan.FromMilliseconds(300);

    private static readonly RateLimitTerms[] s_terms =
    [
        new(10, TimeSpan.FromSeconds(1), 20),
        new(6, TimeSpan.FromSeconds(3), 3),
        new(200, TimeSpan.FromMinutes(1), 50),
        new(20, TimeSpan.FromSeconds(5), null),
        new(200, TimeSpan.FromSeconds(30), null),
    ];

    private readonly Commands _commands = new(caller, "rate-limits", start);
    private readonly ConcurrentQueue<(int Limit, RateLimitGrant Grant)> _grants = new();

    public string Name => "rate-limits";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => _commands.Unknown;

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(worker => WorkAsync(new Random(seed + worker), stop, grace.Over)));
    }

    /// <summary>Always true, because rate limits have no holders or waiters to clean up.</summary>
    public Task<bool> HasSettledAsync() => Task.FromResult(true);

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            .. s_terms.Select(
                (terms, limit) =>
                    RateLimitChecker.Check(
                        [.. _grants.Where(grant => grant.Limit == limit).Select(grant => grant.Grant)],
                        terms,
                        drift: 0,
                        s_apart
                    )
            ),
            LockFaultWorkload.Responses(caller),
        ];

    private static string NameOf(int limit) => string.Create(CultureInfo.InvariantCulture, $"limit-{limit}");

    private async Task WorkAsync(Random random, CancellationToken stop, CancellationToken giveUp)
    {
        while (!stop.IsCancellationRequested)
        {
            int limit = random.Next(s_terms.Length);
            long cost = random.Next(1, 4);
            var wait = TimeSpan.FromMilliseconds(random.Next(3) == 0 ? random.Next(1, 2_000) : 0);
            TimeSpan invoked = _commands.Now;
            (CallOutcome outcome, _) = await _commands.AskAsync(random, Take(limit, cost, wait), giveUp, wait, 429);
            if (outcome == CallOutcome.Done)
            {
                _grants.Enqueue((limit, new RateLimitGrant(invoked, _commands.Now, cost)));
            }

            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(50, 400)), TimeProvider.System, CancellationToken.None);
        }
    }

    private static ServiceCommand Take(int limit, long cost, TimeSpan wait) =>
        new(
            HttpMethod.Post,
            $"/v1/rate-limits/{NameOf(limit)}/take",
            new
            {
                cost,
                limit = s_terms[limit].Limit,
                windowMs = (long)s_terms[limit].Window.TotalMilliseconds,
                burst = s_terms[limit].Burst,
                waitMs = (long)wait.TotalMilliseconds,
            }
        );
}
