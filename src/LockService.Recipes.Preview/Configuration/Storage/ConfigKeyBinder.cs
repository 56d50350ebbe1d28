using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Termination;

namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>Binds configuration keys to a lease in a transaction.</summary>
internal static class ConfigKeyBinder
{
    /// <summary>
    /// Prepares to bind a configuration key to this lease, so that the key is deleted when the lease ends. Gives the key a slot (see
    /// <see cref="LeaseBindings"/>), and makes the transaction conditional on the lease being held.
    /// </summary>
    /// <returns>The lease's path, or null if the lease has ended.</returns>
    /// <exception cref="TooManyBoundKeysException">The lease already has 100 bound keys.</exception>
    internal static string? Bind(this LeaseParticipant lease, ConfigParticipant key)
    {
        if (!lease.TryRequireHeld())
        {
            return null;
        }

        if (key.Read().Content?.Newest.BoundTo != lease.Resource)
        {
            key.NewSlot = lease.TakeSlot();
        }

        return lease.Resource;
    }

    /// <summary>
    /// Keeps the release from deleting a configuration key that is bound to this lease, because the same transaction changes that key. The
    /// key's <see cref="ConfigParticipant"/> then writes both the key and the lease's child znode that names it.
    /// </summary>
    internal static void Leave(this LeaseParticipant lease, ConfigParticipant key)
    {
        lease.ExcludeBinding(key.BindingOf(lease.Resource));
        if (key.OldSlot is { } slot)
        {
            lease.ExcludeBinding($"{lease.Resource}/{slot}");
        }
    }
}
