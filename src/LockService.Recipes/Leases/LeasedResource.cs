using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases;

/// <summary>The resource that a lease belongs to.</summary>
/// <param name="Kind">The kind of resource, such as <c>locks</c>.</param>
/// <param name="Name">Its name.</param>
public sealed record LeasedResource(string Kind, string Name)
{
    /// <summary>The kinds of resource that can be force-released.</summary>
    public static IReadOnlyList<string> RevocableKinds { get; } = [.. LeaseKind.WithWaiters.Select(kind => kind.Folder)];

    /// <summary>Extracts the resource from a lease id without checking that the lease exists.</summary>
    /// <returns>Null if the text is not a lease id, or is the id of a message lease, which contains no name.</returns>
    public static LeasedResource? Of(string leaseId)
    {
        ArgumentNullException.ThrowIfNull(leaseId);
        return LeaseId.Parse("", leaseId)?.Resource is { } resource ? new LeasedResource(resource.Kind.Folder, resource.Name) : null;
    }
}
