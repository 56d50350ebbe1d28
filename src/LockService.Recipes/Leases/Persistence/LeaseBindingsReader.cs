using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>Reads <see cref="LeaseBindings"/>.</summary>
internal sealed class LeaseBindingsReader(IEnumerable<IBindingReader> readers, ZnodeStore store)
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
    /// <exception cref="OutcomeUnknownException">Some keys may have been deleted before the timeout.</exception>
    internal async Task<LeaseBindings[]> ReadAsync(IReadOnlyList<string> leases, Deadline deadline)
    {
        LeaseBindings[] all = await Task.WhenAll(
            leases.Select(lease => store.InSessionAsync((session, token) => ReadAsync(session, lease, token), deadline))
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
                    await store.CommitAsync(write, deadline);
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

    private async Task<LeaseBindings> ReadAsync(StoreSession session, string lease, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> names = await session.GetNamesAsync(lease, Freshness.Latest, cancellationToken);
        var byPath = names.Select(name => new Binding($"{lease}/{name}")).ToDictionary(binding => binding.Path);
        foreach (IBindingReader reader in readers)
        {
            foreach (Binding binding in await reader.ReadAsync(session, lease, names, cancellationToken))
            {
                byPath[binding.Path] = binding;
            }
        }

        return new LeaseBindings([.. byPath.Values]);
    }
}
