using System.Threading.RateLimiting;
using LockService.Api.Problems;

namespace LockService.Api.Guards;

/// <summary>How much of something each caller may have.</summary>
internal sealed class CallerQuota
{
    private readonly string _what;

    /// <summary>By the limit, too: a limiter cannot be given another one. Those that nobody uses go by themselves.</summary>
    private readonly PartitionedRateLimiter<(string Caller, int Limit)> _callers;

    private CallerQuota(string what, Func<(string Caller, int Limit), RateLimitPartition<(string, int)>> partition) =>
        (_what, _callers) = (what, PartitionedRateLimiter.Create(partition));

    /// <summary>At one moment.</summary>
    internal static CallerQuota AtOnce(string what) =>
        new(what, caller =>
            RateLimitPartition.GetConcurrencyLimiter(caller, one => new ConcurrencyLimiterOptions { PermitLimit = one.Limit })
        );

    /// <summary>In a second, and as many at one moment.</summary>
    internal static CallerQuota PerSecond(string what) =>
        new(what, caller => RateLimitPartition.GetTokenBucketLimiter(caller, one => new TokenBucketRateLimiterOptions
            {
                TokenLimit = one.Limit,
                TokensPerPeriod = one.Limit,
                ReplenishmentPeriod = TimeSpan.FromSeconds(1),
            }));

    /// <summary>Takes one. What was taken under another limit does not count.</summary>
    /// <returns>Gives it back when it is disposed.</returns>
    /// <exception cref="ProblemException">The caller has as many as they may have.</exception>
    internal RateLimitLease Take(string caller, int limit)
    {
        RateLimitLease lease = _callers.AttemptAcquire((caller, limit));
        if (lease.IsAcquired)
        {
            return lease;
        }

        lease.Dispose();
        throw new ProblemException(new QuotaExceeded(_what, limit, limit));
    }
}
