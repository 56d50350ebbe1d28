using LockService.Recipes.Leases;

namespace LockService.Recipes.Preview.Once;

/// <summary>
/// The result of a request for a value: <see cref="Reader"/>, <see cref="Loader"/>, <see cref="NotLoaded"/> or <see cref="Ended"/>.
/// </summary>
public closed record OnceResult
{
    /// <summary>A fresh value exists.</summary>
    /// <param name="Json">The value.</param>
    /// <param name="Age">The time since it was published.</param>
    public sealed record Reader(ReadOnlyMemory<byte> Json, TimeSpan Age) : OnceResult;

    /// <summary>The caller is the loader and must compute the value.</summary>
    /// <param name="Grant">The loader's lease.</param>
    public sealed record Loader(LeaseGrant Grant) : OnceResult;

    /// <summary>Another client is computing the value and did not publish it in time.</summary>
    public sealed record NotLoaded : OnceResult;

    /// <summary>An earlier request with the same idempotency key became the loader, and its lease has ended.</summary>
    public sealed record Ended : OnceResult;
}
