using LockService.Store;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// Lets a feature bind its znodes to leases. It must be registered even if the feature is disabled, because this instance may end a lease
/// to which another instance has bound something.
/// </summary>
internal interface IBindingReader
{
    /// <summary>Reads the bindings of this feature among the given children of a lease's znode.</summary>
    Task<IEnumerable<Binding>> ReadAsync(
        StoreSession session,
        string lease,
        IReadOnlyList<string> children,
        CancellationToken cancellationToken
    );
}
