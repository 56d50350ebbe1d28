using System.Collections.Concurrent;

namespace LockService.Recipes.Store.Quotas;

/// <summary>Creates and caches the <see cref="SampledMeter"/>s, one for each account and resource. Thread-safe.</summary>
internal sealed class AccountMeters(UsageSamples samples, StoreLimits limits, TimeProvider clock)
{
    /// <summary>
    /// The maximum number of cached meters; at this number, the cache is cleared. The bound is needed because every client address can be
    /// an account of its own. A dropped meter is rebuilt from its stored samples.
    /// </summary>
    private const int MaxMeters = 50_000;

    /// <summary>
    /// The number of samples, across all accounts, that exist when a resource is used up to its limit. A sample's weight (the bytes or
    /// names that it represents) is the limit divided by this number.
    /// </summary>
    private const int SamplesPerLimit = 1_024;

    /// <summary>
    /// The minimum number of bytes that one sample represents. In a very small store, the samples would otherwise take up a large part of
    /// the memory that they measure.
    /// </summary>
    private const int MinByteWeight = 4_096;
    private const int MinNameWeight = 4;

    private readonly ConcurrentDictionary<(string Account, string Resource), SampledMeter> _meters = new();

    // The weights ignore reloaded settings, because the stored samples were taken with the old weights.
    private readonly long _dataWeight = Math.Max(limits.DataBytes / SamplesPerLimit, MinByteWeight);
    private readonly long _recordWeight = Math.Max(limits.RecordBytes / SamplesPerLimit, MinByteWeight);
    private readonly long _nameWeight = Math.Max(limits.Names / SamplesPerLimit, MinNameWeight);

    /// <summary>The memory used by everything that the account has stored except idempotency records, in bytes.</summary>
    internal SampledMeter Data(string account) => Find(account, "bytes", _dataWeight);

    /// <summary>The memory used by the account's idempotency records, in bytes.</summary>
    internal SampledMeter Records(string account) => Find(account, "record-bytes", _recordWeight);

    /// <summary>The number of names of one kind that the account has created.</summary>
    internal SampledMeter Names(string account, string kind) => Find(account, kind, _nameWeight);

    private SampledMeter Find(string account, string resource, long weight)
    {
        if (_meters.TryGetValue((account, resource), out SampledMeter? meter))
        {
            return meter;
        }

        if (_meters.Count >= MaxMeters)
        {
            _meters.Clear();
        }

        return _meters.GetOrAdd((account, resource), new SampledMeter(samples, samples.DirectoryOf(account, resource), weight, clock));
    }
}
