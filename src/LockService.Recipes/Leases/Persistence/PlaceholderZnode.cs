using LockService.Recipes.Leases.Model;
using LockService.Store;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// The placeholder child of a document that has no holder. Every write to a document checks a uniquely named child to detect that the
/// document's znode was deleted and re-created (the ABA problem). That child is normally a lease's znode; without a holder it is the
/// placeholder.
/// </summary>
/// <remarks>
/// A document has waiters but no holder while, for example, all its waiters are paused. If their instance dies, no lease would ever expire
/// to cause the next write. So the placeholder of a document with waiters has a short TTL, and its expiry makes an instance remove the dead
/// waiters.
/// </remarks>
internal static class PlaceholderZnode
{
    private const string Timed = "waiting-";
    private const string Untimed = "idle-";
    private const int Digits = 16;

    /// <summary>The TTL of the placeholder of a document that has waiters.</summary>
    internal static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);

    internal static string New(bool isTimed) => (isTimed ? Timed : Untimed) + RandomSource.Hex(Digits);

    internal static bool IsTimed(string node) => node.StartsWith(Timed, StringComparison.Ordinal);

    internal static LeaseRecord RecordOf(string node, string instance) =>
        new()
        {
            Owner = "",
            TtlMs = IsTimed(node) ? (long)Ttl.TotalMilliseconds : 0,
            Instance = instance,
        };
}
