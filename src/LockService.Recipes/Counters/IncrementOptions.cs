using LockService.Store.Documents;
using LockService.Store.Requests;

namespace LockService.Recipes.Counters;

/// <summary>The parameters of an increment.</summary>
public sealed record IncrementOptions
{
    /// <summary>The amount to add, which may be negative or zero. Default 1, with the full 64-bit range.</summary>
    public long By { get; init; } = 1;

    /// <summary>The lowest result of a decrease, at most <see cref="Max"/>. The default allows the full 64-bit range.</summary>
    public long Min { get; init; } = long.MinValue;

    /// <summary>The highest result of an increase, at least <see cref="Min"/>. The default allows the full 64-bit range.</summary>
    public long Max { get; init; } = long.MaxValue;

    /// <summary>The starting value if the counter does not exist. Default 0, with the full 64-bit range.</summary>
    public long Initial { get; init; }

    /// <summary>The time after which the counter expires, unless it already has a TTL. Default never, range 1 ms to 400 days.</summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>The idempotency key. Default none.</summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>Decides the increment at the time <paramref name="now"/> on the shared clock.</summary>
    internal Decision<StoredCounter?, CounterOutcome> ApplyTo(DocumentNode<StoredCounter?> counter, long now)
    {
        long before = counter.Content?.Value ?? Initial;
        Int128 sum = (Int128)before + By;
        if ((By < 0 && sum < Min) || (By > 0 && sum > Max))
        {
            return new(false, counter.Content, new CounterOutcome(before, before, counter.Content?.ExpiresIn(now)));
        }

        StoredCounter after = counter.Content?.ExpiresAt is { } end ? new((long)sum, end) : StoredCounter.New((long)sum, Ttl, now);
        return new(true, after, new CounterOutcome(after.Value, before, after.ExpiresIn(now)));
    }
}
