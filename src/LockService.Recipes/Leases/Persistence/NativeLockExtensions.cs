using LockService.Recipes.Bridges;
using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Persistence;

internal static class NativeLockExtensions
{
    /// <summary>Returns the native lock that a resource is bridged with, or null. Only locks can be bridged.</summary>
    internal static NativeLock? NativeOf(this NativeLocks locks, LeaseResource resource) =>
        resource.Kind.Folder == LeaseKind.Lock.Folder ? locks.Find(resource.Name) : null;
}
