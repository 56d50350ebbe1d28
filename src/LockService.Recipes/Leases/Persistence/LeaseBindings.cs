using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.ZooKeeper;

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

/// <summary>
/// Lets a feature bind its znodes to leases. It must be registered even if the feature is disabled, because this instance may end a lease
/// to which another instance has bound something.
/// </summary>
internal interface IBindingReader
{
    /// <summary>Reads the bindings of this feature among the given children of a lease's znode.</summary>
    Task<IEnumerable<Binding>> ReadAsync(
        ZooKeeperClient client,
        string lease,
        IReadOnlyList<string> children,
        CancellationToken cancellationToken
    );
}

/// <summary>Reads <see cref="LeaseBindings"/>.</summary>
internal sealed class LeaseBindingsReader(
    IEnumerable<IBindingReader> readers,
    StoreClient store,
    BatchedReads reads,
    CommitPipelines pipelines
)
{
    /// <summary>
    /// The limit on the bytes that bound keys add to one write. The keys of one lease stay below it, even with the longest names and full
    /// histories.
    /// </summary>
    private const int MaxBytes = 576 * 1024;

    /// <summary>Reads what is bound to a lease znode, with the current versions.</summary>
    /// <inheritdoc cref="ReadAsync(IReadOnlyList{string}, Deadline)" path="/exception"/>
    internal async Task<LeaseBindings> ReadAsync(string lease, Deadline deadline) => (await ReadAsync([lease], deadline))[0];

    /// <summary>
    /// Reads what is bound to each of several leases that must end in one write. A write that exceeds ZooKeeper's request limit could never
    /// end them, so keys that do not fit are deleted here, ahead of their leases. That happens only if many leases with many keys are
    /// revoked together, or if bindings were created by bypassing the service.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The read timed out.</exception>
    /// <exception cref="OutcomeUnknownException">Some keys may have been deleted before the timeout.</exception>
    internal async Task<LeaseBindings[]> ReadAsync(IReadOnlyList<string> leases, Deadline deadline)
    {
        LeaseBindings[] all = await Task.WhenAll(
            leases.Select(lease => store.RunWithRetriesAsync((client, token) => ReadAsync(client, lease, token), deadline))
        );
        int excess = all.Sum(bound => bound.Bytes) - MaxBytes;
        try
        {
            foreach ((string lease, LeaseBindings bound) in leases.Zip(all))
            {
                while (excess > 0)
                {
                    LeaseBindings? part = bound.Split();
                    if (part is null)
                    {
                        break;
                    }

                    // If a key has changed since the read, this write fails. So does the write that ends the lease, which then reads again.
                    var write = new AtomicWrite(lease) { IsExempt = true };
                    part.AddTo(write);
                    excess -= write.Bytes;
                    await pipelines.CommitAsync(write, deadline, CancellationToken.None);
                }
            }
        }
        catch (StoreUnavailableException e)
        {
            throw new OutcomeUnknownException(
                "Only part of the keys that are bound to the leases could be deleted in time. Retry the request.",
                e
            );
        }

        return all;
    }

    private async Task<LeaseBindings> ReadAsync(ZooKeeperClient client, string lease, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> names = await reads.GetNamesAsync(client, lease, cancellationToken);
        var byPath = names.Select(name => new Binding($"{lease}/{name}")).ToDictionary(binding => binding.Path);
        foreach (IBindingReader reader in readers)
        {
            foreach (Binding binding in await reader.ReadAsync(client, lease, names, cancellationToken))
            {
                byPath[binding.Path] = binding;
            }
        }

        return new LeaseBindings([.. byPath.Values]);
    }
}
