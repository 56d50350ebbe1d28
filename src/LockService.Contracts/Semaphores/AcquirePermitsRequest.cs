using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>What an acquisition of permits asks for. Every member may be left out.</summary>
public sealed record AcquirePermitsRequest : IWaitingRequest
{
    /// <summary>How many permits, all or none of them; of a pool, how many members.</summary>
    [Range(1, SetSemaphoreRequest.MaxLimit), DefaultValue(1L)]
    public long Permits { get; set; } = 1;

    /// <summary>
    /// How many permits the semaphore has. If there is none of that name, this makes it, for as long as anybody uses it. Another limit than the one in force
    /// is refused as `limit-mismatch`.
    /// </summary>
    [Range(1, SetSemaphoreRequest.MaxLimit)]
    public long? Limit { get; set; }

    /// <summary>How long the lease lasts without a renewal. Count it from the moment this request is sent, plus `waitedMs` of the answer.</summary>
    [Range(LeaseLimits.MinTtlMs, LeaseLimits.MaxTtlMs), DefaultValue(LeaseLimits.DefaultTtlMs)]
    public long TtlMs { get; set; } = LeaseLimits.DefaultTtlMs;

    /// <summary>
    /// A lease of your own on permits of this semaphore: you get it back, renewed for `ttlMs` but never to less than it has. No further permits are taken, and the other
    /// members do not count then.
    /// </summary>
    [StringLength(LeaseIds.MaxLength, MinimumLength = 1), RegularExpression(LeaseIds.Pattern)]
    public string? LeaseId { get; set; }

    /// <summary>How long to wait in the queue if there are not enough free permits; 0 to be refused at once. Advised: 50 s or less behind proxies.</summary>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(0)]
    public long WaitMs { get; set; }

    /// <summary>
    /// The highest is served first, and within each first come, first served. Whoever has waited longest is next after nine of a higher priority.
    /// </summary>
    [Range(0, LeaseLimits.MaxPriority), DefaultValue(0)]
    public long Priority { get; set; }

    /// <summary>Who asks, for people to read; not an identity. The caller's address if left out.</summary>
    [StringLength(AcquireRequest.MaxOwnerLength, MinimumLength = 1), RegularExpression(LeaseIds.Pattern)]
    public string? Owner { get; set; }

    /// <summary>Texts that everybody may see who reads the semaphore; at most 4 KiB together, as JSON.</summary>
    public IReadOnlyDictionary<string, string> Metadata { get; set; } = s_none;

    private static readonly Dictionary<string, string> s_none = [];

    /// <inheritdoc/>
    public void Check(RequestErrors errors)
    {
        errors.RequireRange("limit", Limit ?? 1, 1, SetSemaphoreRequest.MaxLimit);
        errors.RequireRange(
            "permits",
            Permits,
            1,
            Limit is > 0 and <= SetSemaphoreRequest.MaxLimit ? Limit.Value : SetSemaphoreRequest.MaxLimit
        );
        errors.RequireRange("ttlMs", TtlMs, LeaseLimits.MinTtlMs, LeaseLimits.MaxTtlMs);
        errors.RequireRange("waitMs", WaitMs, 0, LeaseLimits.MaxWaitMs);
        errors.RequireRange("priority", Priority, 0, LeaseLimits.MaxPriority);
        if (Owner is not null)
        {
            errors.RequireText("owner", Owner, AcquireRequest.MaxOwnerLength);
        }

        if (LeaseId is not null)
        {
            errors.RequireLeaseId("leaseId", LeaseId);
        }

        errors.RequireMetadata("metadata", Metadata, AcquireRequest.MaxMetadataBytes);
    }
}
