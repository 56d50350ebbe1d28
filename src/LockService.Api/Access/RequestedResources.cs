using LockService.Api.Principals;

namespace LockService.Api.Access;

/// <summary>The resources that a request refers to outside its path, by name or by lease id. Input to the permission check and the audit log.</summary>
internal sealed class RequestedResources
{
    internal List<NamedResource> Names { get; } = [];

    internal List<NamedLease> Leases { get; } = [];
}

/// <summary>A lease id in a request.</summary>
/// <param name="Field">The parameter or JSON path that contains it.</param>
/// <param name="Id">The lease id.</param>
/// <param name="IsForMessage">Whether the field expects the lease of a queue message.</param>
internal readonly record struct NamedLease(string Field, string Id, bool IsForMessage = false)
{
    /// <summary>Keeps the lease id out of logs.</summary>
    public override string ToString() => Field;
}

/// <summary>A resource that a request names.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">Its kind as it appears in routes; null for the endpoint's own kind.</param>
/// <param name="Verb">The permission needed; null for the one that the endpoint needs.</param>
internal sealed record NamedResource(string Name, string? Kind = null, Verb? Verb = null);
