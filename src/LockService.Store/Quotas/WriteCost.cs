using LockService.Store.Commit;

namespace LockService.Store.Quotas;

/// <summary>How much quota the operations of an <see cref="AtomicWrite"/> use, counting only those that one account pays for.</summary>
/// <remarks>
/// A deletion in the write does not reduce the cost. The size and the owner of a deleted znode are unknown here. And if deletions did
/// offset growth, a client could write new data to a full store by combining it with a release or an acknowledgement.
/// </remarks>
internal sealed class WriteCost(string? account)
{
    /// <summary>The first KiB of each znode's data does not count against the data rate, so small writes are never rate limited.</summary>
    private const int RateFreeBytes = 1024;

    private List<string>? _newNames;

    internal string? Account => account;

    /// <summary>The number of bytes by which the write grows the store, counting only the operations that a quota may reject.</summary>
    internal long Growth { get; private set; }

    /// <summary>The quota class with the lowest limit among the operations that contribute to <see cref="Growth"/>.</summary>
    internal QuotaClass GrowthClass { get; private set; } = QuotaClass.Lease;

    /// <summary>Whether <see cref="Growth"/> includes new data or a new lease, and not only what is needed to use existing data.</summary>
    internal bool StoresNewData { get; private set; }

    /// <summary>
    /// The bytes of the idempotency records that exceed <see cref="RecordTotals.SmallRecordBytes"/>. Smaller records are left out, because
    /// the capacity for them was checked before the request started.
    /// </summary>
    internal long RecordBytes { get; private set; }

    /// <summary>For each resource that the write creates, its kind, such as <c>counters</c>.</summary>
    internal IReadOnlyList<string> NewNames => _newNames ?? (IReadOnlyList<string>)[];

    /// <summary>The bytes that count against the data rate.</summary>
    internal long RateBytes { get; private set; }

    /// <summary>
    /// Whether the data rate limit may reject the write. If false, <see cref="RateBytes"/> is still counted, which can cause the account's
    /// later writes to be rejected.
    /// </summary>
    internal bool IsRateLimited { get; private set; }

    /// <summary>Computes the cost of a write, with one entry for each account that pays for part of it.</summary>
    internal static List<WriteCost> Of(AtomicWrite write, string root)
    {
        List<WriteCost> costs = [];
        for (int i = 0; i < write.Operations.Count; i++)
        {
            if (write.StoresData(i))
            {
                WriteOperation operation = write.Operations[i];
                CostOf(operation.Charge.Account).Add(operation, write.IsExempt, root);
            }
        }

        if (write.IsExempt)
        {
            return costs;
        }

        foreach (EmbeddedData data in write.Embedded)
        {
            CostOf(data.Charge.Account).AddGrowth(data.Charge.Class, data.Bytes, data.Bytes - data.PreviousBytes);
        }

        return costs;

        WriteCost CostOf(string? payer)
        {
            foreach (WriteCost known in costs)
            {
                if (known.Account == payer)
                {
                    return known;
                }
            }

            costs.Add(new WriteCost(payer));
            return costs[^1];
        }
    }

    /// <summary>
    /// Returns the kind of resource that the operation creates, such as <c>counters</c> for a create of <c>&lt;root&gt;/counters/a</c>.
    /// Null unless the operation is a create of <c>&lt;root&gt;/&lt;kind&gt;/&lt;name&gt;</c>.
    /// </summary>
    internal static string? KindOfNewName(WriteOperation operation, string root)
    {
        string path = operation.Path;
        int lastSlash = path.LastIndexOf('/');
        bool isName =
            operation is WriteOperation.Create
            && lastSlash > root.Length
            && path.LastIndexOf('/', lastSlash - 1) == root.Length
            && path.StartsWith(root, StringComparison.Ordinal);
        return isName ? path[(root.Length + 1)..lastSlash] : null;
    }

    private void Add(WriteOperation operation, bool isExempt, string root)
    {
        QuotaClass quotaClass = operation.Charge.Class;
        RateBytes += Math.Max(0, operation.DataBytes - RateFreeBytes);
        if (isExempt || quotaClass == QuotaClass.Exempt)
        {
            return;
        }

        if (quotaClass == QuotaClass.IdempotencyRecord)
        {
            if (operation.DataBytes > RecordTotals.SmallRecordBytes)
            {
                RecordBytes += StoreLimits.RecordZnodeBytes + operation.DataBytes;
                IsRateLimited = true;
            }

            return;
        }

        AddGrowth(quotaClass, operation.DataBytes, GrowthOf(operation));
        if (KindOfNewName(operation, root) is { } kind)
        {
            _newNames ??= [];
            _newNames.Add(kind);
        }
    }

    /// <summary>By how many bytes an operation that stores data grows the store; zero or less if it does not.</summary>
    internal static int GrowthOf(WriteOperation operation) =>
        operation is WriteOperation.SetData set ? set.DataBytes - set.PreviousBytes : StoreLimits.ZnodeBytes + operation.DataBytes;

    private void AddGrowth(QuotaClass quotaClass, int dataBytes, int growth)
    {
        // The rate limit may reject a write only if the client supplied a lot of data. A write of class Existing mostly rewrites state that
        // the service maintains, such as a rate limit's log, so only the bytes that it adds count as the client's.
        bool isNew = quotaClass is QuotaClass.Data or QuotaClass.Lease;
        int clientBytes = isNew ? dataBytes : Math.Min(dataBytes, growth);
        IsRateLimited |= clientBytes > RateFreeBytes;
        if (growth > 0)
        {
            Growth += growth;
            StoresNewData |= isNew;
            GrowthClass = quotaClass < GrowthClass ? quotaClass : GrowthClass;
        }
    }
}
