using LockService.Api.Principals;

namespace LockService.Api.Access;

/// <summary>A resource that a request names.</summary>
/// <param name="Kind">Its kind as it appears in routes; null for the endpoint's own kind.</param>
/// <param name="Verb">The permission needed; null for the one that the endpoint needs.</param>
internal sealed record NamedResource(string Name, string? Kind = null, Verb? Verb = null);
