using System.Threading.RateLimiting;
using LockService.Api.Problems;

namespace LockService.Api.Limits.Limiters;

/// <summary>A per-client limit on concurrency or request rate.</summary>
internal sealed class PerClientLimiter
{
    private readonly string _what;
    private readonly string _setting;

    /// <summary>
    /// Partitioned by the limit as well as the client, because a limiter's limit cannot be changed. Idle limiters are removed
    /// automatically.
    /// </summary>
    private readonly PartitionedRateLimiter<(string Caller, int Limit)> _callers;

    private PerClientLimiter(string what, string setting, Func<(string Caller, int Limit), RateLimitPartition<(string, int)>> partition) =>
        (_what, _setting, _callers) = (what, setting, PartitionedRateLimiter.Create(partition));

    /// <summary>Creates a concurrency limit.</summary>
    internal static PerClientLimiter AtOnce(string what) =>
        new(what, "LockService:PrincipalSharePercent", caller =>
            RateLimitPartition.GetConcurrencyLimiter(caller, partition => new ConcurrencyLimiterOptions { PermitLimit = partition.Limit })
        );

    /// <summary>Creates a token bucket whose capacity equals its refill per second.</summary>
    internal static PerClientLimiter PerSecond(string what) =>
        new(what, "LockService:RequestsPerSecond", caller =>
            RateLimitPartition.GetTokenBucketLimiter(caller, partition => new TokenBucketRateLimiterOptions
            {
                TokenLimit = partition.Limit,
                TokensPerPeriod = partition.Limit,
                ReplenishmentPeriod = TimeSpan.FromSeconds(1),
            })
        );

    /// <summary>Takes one permit. After the limit has changed, permits taken under the old limit do not count.</summary>
    /// <returns>A lease that returns the permit when it is disposed.</returns>
    /// <exception cref="ProblemException">The client has reached its limit.</exception>
    internal RateLimitLease Take(string caller, int limit)
    {
        RateLimitLease lease = _callers.AttemptAcquire((caller, limit));
        if (lease.IsAcquired)
        {
            return lease;
        }

        lease.Dispose();
        throw new ProblemException(new QuotaExceeded(_what, limit, limit, _setting));
    }
}
