using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Reading;

/// <summary>
/// Adds the clients that hold or wait for a resource without going through the service, if any, to the state that was built from its
/// document.
/// </summary>
internal delegate Task<LeaseResourceState> ExternalHolderReader(
    LeaseResource resource,
    LeaseDocument document,
    LeaseResourceState state,
    CancellationToken cancellationToken
);
