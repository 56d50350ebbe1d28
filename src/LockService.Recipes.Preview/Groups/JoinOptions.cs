using LockService.Recipes.Leases;
using LockService.Store;
using LockService.Store.Requests;

namespace LockService.Recipes.Preview.Groups;

/// <summary>The parameters of a join request.</summary>
public sealed record JoinOptions
{
    /// <summary>The member's name; see <see cref="ResourceName"/>. A process should use the same name after a restart.</summary>
    public required string Member { get; init; }

    /// <summary>The caller's authenticated identity, which is stored in the lease. Null, the default, if authentication is off.</summary>
    public string? Principal { get; init; }

    /// <summary>
    /// Returns whether the caller may replace a member of the same name that joined as the given principal (null if unknown). By default
    /// it may.
    /// </summary>
    public Func<string?, bool> MayReplace { get; init; } = _ => true;

    /// <summary>
    /// JSON data that readers of the group see. Default <c>null</c>; at most <see cref="GroupRecipe.MaxDataBytes"/> bytes.
    /// </summary>
    public ReadOnlyMemory<byte> Data { get; init; } = "null"u8.ToArray();

    /// <summary>Partitions are assigned in proportion to the weights of the members. Default 1, range 1 to 1,000.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>
    /// The lease's duration. Default 30 s, range 500 ms to 24 h. A member that stalls for this long is removed, and the partitions of a
    /// member that crashes are unattended for up to this long.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The idempotency key. Default none. A retry renews and returns the lease of the first attempt.</summary>
    public KeyedRequest? Key { get; init; }

    internal void ThrowIfInvalid()
    {
        ResourceName.ThrowIfInvalid(Member);
        AcquireOptions.ThrowIfInvalidTtl(Ttl);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Data.Length, GroupRecipe.MaxDataBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(Weight, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Weight, 1_000);
    }
}
