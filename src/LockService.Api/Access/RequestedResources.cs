namespace LockService.Api.Access;

/// <summary>The resources that a request refers to outside its path, by name or by lease id. Input to the permission check and the audit log.</summary>
internal sealed class RequestedResources
{
    internal List<NamedResource> Names { get; } = [];

    internal List<string> LeaseIds { get; } = [];
}

/// <summary>A resource that a request names.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">Its kind as it appears in routes; null for the endpoint's own kind.</param>
/// <param name="Verb">The permission needed; null for the one that the endpoint needs.</param>
internal sealed record NamedResource(string Name, string? Kind = null, Verb? Verb = null);
