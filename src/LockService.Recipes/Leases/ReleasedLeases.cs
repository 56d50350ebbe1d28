namespace LockService.Recipes.Leases;

/// <summary>The result of a batch release.</summary>
/// <param name="Lost">The ids of the leases that had already ended or never existed, in the order of the request.</param>
public sealed record ReleasedLeases(int Released, IReadOnlyList<string> Lost);
