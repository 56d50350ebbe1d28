using LockService.Store;

namespace LockService.Recipes.Leases.Model;

/// <summary>The limit of a semaphore.</summary>
/// <param name="IsSet">
/// True if the limit was set explicitly and persists. False if it came from an acquire request and lasts only while the semaphore is in
/// use.
/// </param>
/// <param name="SetBy">The zxid of the write that set the limit. That write itself stores 0, like <see cref="Holder.Token"/>.</param>
internal sealed record PermitLimit(int Permits, bool IsSet, long SetBy = 0) : StoredRecord
{
    /// <summary>The account that set the limit, or null.</summary>
    public string? Account { get; init; }

    /// <summary>The approximate size in the znode.</summary>
    internal const int Bytes = 64;
}
