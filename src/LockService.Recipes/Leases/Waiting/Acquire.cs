using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Waiting;

/// <inheritdoc cref="Acquirer.AcquireAsync"/>
internal delegate Task<AcquireResult> Acquire(LeaseRequest request, CancellationToken cancellationToken);
