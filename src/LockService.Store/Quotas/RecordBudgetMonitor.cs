using Microsoft.Extensions.Logging;

namespace LockService.Store.Quotas;

/// <summary>
/// Warns before idempotency records use up their budget, or one principal's share of it. From then on most requests with a key would be
/// rejected although the service is healthy. Thread-safe.
/// </summary>
internal sealed partial class RecordBudgetMonitor(StoreLimits limits, TimeProvider clock, ILogger logger)
{
    private const int WarningPercent = 80;

    /// <summary>A warning is repeated only after the usage has been below this, because the usage swings with every sweep.</summary>
    private const int RecoveryPercent = 60;

    /// <summary>How long a principal's meter is trusted after its last request. Only requests refresh a meter.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private UsageMeter? _largest;
    private long _largestSeenAt;
    private bool _hasWarnedOfTotal;
    private bool _hasWarnedOfShare;

    /// <summary>The bytes of records of the principal that has most, among those that this instance has served in the last minute.</summary>
    internal long LargestPrincipalBytes
    {
        get
        {
            lock (_gate)
            {
                return _largest is not null && clock.GetElapsedTime(_largestSeenAt) <= s_maxAge ? _largest.Used : 0;
            }
        }
    }

    /// <summary>Checks the usage after a request with an idempotency key has been admitted.</summary>
    /// <param name="total">The records of all principals.</param>
    /// <param name="own">The records of that principal; null if it is not limited to a share.</param>
    internal void Check(UsageMeter total, string? principal, UsageMeter? own)
    {
        lock (_gate)
        {
            long percent = 100 * total.Used / limits.RecordBytes;
            if (IsNewlyHigh(percent, ref _hasWarnedOfTotal))
            {
                Log.BudgetNearlyUsed(logger, percent, limits.MemorySetting);
            }

            if (own is null || (own != _largest && own.Used < LargestPrincipalBytes))
            {
                return;
            }

            (_largest, _largestSeenAt) = (own, clock.GetTimestamp());
            percent = 100 * own.Used / limits.ShareOf(limits.RecordBytes);
            if (IsNewlyHigh(percent, ref _hasWarnedOfShare))
            {
                Log.ShareNearlyUsed(logger, principal, percent, limits.MemorySetting);
            }
        }
    }

    private static bool IsNewlyHigh(long percent, ref bool hasWarned)
    {
        bool wasHigh = hasWarned;
        hasWarned = percent >= (wasHigh ? RecoveryPercent : WarningPercent);
        return hasWarned && !wasHigh;
    }

    private static partial class Log
    {
        [LoggerMessage(
            37,
            LogLevel.Warning,
            "Idempotency records use {Percent} % of their budget. At 100 %, requests with an Idempotency-Key get 429, and at 110 % acquires and campaigns too. Give the store more memory and raise {Setting}"
        )]
        internal static partial void BudgetNearlyUsed(ILogger logger, long percent, string setting);

        [LoggerMessage(
            38,
            LogLevel.Warning,
            "The idempotency records of principal {Principal} use {Percent} % of its share. At 100 %, its requests with an Idempotency-Key get 429, and at 110 % acquires and campaigns too. Give the store more memory and raise {Setting}, or change LockService:PrincipalSharePercent"
        )]
        internal static partial void ShareNearlyUsed(ILogger logger, string? principal, long percent, string setting);
    }
}
