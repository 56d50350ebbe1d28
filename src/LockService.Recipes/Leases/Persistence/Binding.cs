using LockService.Store.Commit;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>A child of a lease's znode. A derived class also deletes the znodes that the child names.</summary>
internal class Binding(string path)
{
    internal string Path { get; } = path;

    /// <summary>Whether it may be deleted ahead of its lease, if the write that ends the lease would be too large.</summary>
    internal virtual bool MayEndEarly => true;

    /// <inheritdoc cref="LeaseBindings.AddTo"/>
    internal virtual void AddDeletion(AtomicWrite write, bool hasDelay) => write.Delete(Path, -1);

    /// <inheritdoc cref="LeaseBindings.PassTo"/>
    internal virtual void PassTo(AtomicWrite write, string delay) { }
}
