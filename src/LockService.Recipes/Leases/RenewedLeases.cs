namespace LockService.Recipes.Leases;

/// <summary>The result of a batch renewal.</summary>
/// <param name="Renewed">The renewed leases, in the order of the request.</param>
/// <param name="Lost">The ids of the leases that had already ended or never existed, in the order of the request.</param>
public sealed record RenewedLeases(IReadOnlyList<LeaseGrant> Renewed, IReadOnlyList<string> Lost);
