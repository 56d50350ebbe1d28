namespace LockService.Api.Access;

/// <summary>The resources that a request refers to outside its path, by name or by lease id. Input to the permission check and the audit log.</summary>
internal sealed class RequestedResources
{
    internal List<NamedResource> Names { get; } = [];

    internal List<NamedLease> Leases { get; } = [];
}
