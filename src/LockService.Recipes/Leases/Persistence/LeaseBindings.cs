using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// The znodes that must be deleted together with a lease. These are the configuration keys that a client has bound to the lease, and the
/// lease's contenders: its znodes in locks that are shared with Curator or kazoo clients (<see cref="IBindingReader"/>).
/// </summary>
/// <remarks>
/// Each key or contender is named by a child of the lease's znode, called its binding. ZooKeeper does not delete a znode that has children,
/// so a write that ends the lease but overlooks a key or contender fails. The write can therefore be tried without reading the children
/// first, and the usual lease without bindings needs no extra read.
/// <para>
/// The keys must fit into the write that ends the lease, so their number is limited. Counting the bindings cannot enforce that limit,
/// because concurrent requests would all read the same count. Instead, each binding also creates one of <see cref="MaxKeys"/> children with
/// fixed names, its <em>slot</em>, and stores that slot's name as its data. Two requests that choose the same slot conflict.
/// </para>
/// </remarks>
internal sealed class LeaseBindings(List<Binding> bindings)
{
    /// <summary>The maximum number of keys that can be bound to one lease.</summary>
    internal const int MaxKeys = 100;

    /// <summary>The approximate number of bytes that the deletion adds to a write.</summary>
    internal int Bytes
    {
        get
        {
            var write = new AtomicWrite("");
            AddTo(write);
            return write.Bytes;
        }
    }

    /// <summary>The names of a lease's unused slots. Pass null for <paramref name="bound"/> if the lease has no children.</summary>
    internal static List<string> FreeSlots(LeaseBindings? bound) =>
        [.. Enumerable.Range(0, MaxKeys).Select(slot => $"{ResourceName.Reserved}{slot}").Except(bound?.Children ?? [])];

    private IEnumerable<string> Children => bindings.Select(binding => LeaseResource.NameOf(binding.Path));

    /// <summary>Excludes a child of the lease from the deletion, because another operation of the same transaction deletes it.</summary>
    internal void Exclude(string path) => bindings.RemoveAll(binding => binding.Path == path);

    /// <summary>
    /// Moves up to <see cref="MaxKeys"/> keys and slots to another object, so that they can be deleted in a separate write.
    /// </summary>
    /// <returns>Null if none is left.</returns>
    internal LeaseBindings? Split()
    {
        List<Binding> part = [.. bindings.Where(binding => binding.MayEndEarly).Take(MaxKeys)];
        bindings.RemoveAll(part.ToHashSet().Contains);
        return part.Count == 0 ? null : new LeaseBindings(part);
    }

    /// <summary>Adds the deletion of the bindings and of what they name, conditional on the versions that were read.</summary>
    /// <param name="write">The write that ends the leases.</param>
    /// <param name="hasDelay">
    /// Whether a lock delay follows the lease. If so, the contenders are not deleted, because <see cref="PassTo"/> binds them to the
    /// delay.
    /// </param>
    internal void AddTo(AtomicWrite write, bool hasDelay = false)
    {
        foreach (Binding binding in bindings)
        {
            binding.AddDeletion(write, hasDelay);
        }
    }

    /// <summary>
    /// Binds the contenders to the lock delay that follows the lease. They then stay in the Curator or kazoo lock until the delay ends, so
    /// that those clients wait for the delay too.
    /// </summary>
    internal void PassTo(AtomicWrite write, string delay)
    {
        foreach (Binding binding in bindings)
        {
            binding.PassTo(write, delay);
        }
    }
}
