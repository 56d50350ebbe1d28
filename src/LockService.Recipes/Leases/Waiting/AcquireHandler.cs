using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Executes an acquire: <see cref="Acquirer.AcquireAsync"/>, or the result of an <see cref="AcquireOverride"/>.</summary>
internal delegate Task<AcquireResult> AcquireHandler(LeaseRequest request, CancellationToken cancellationToken);
