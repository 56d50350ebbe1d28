using LockService.Api.Principals;
using LockService.Api.Settings;

namespace LockService.Api.Access;

/// <summary>
/// Declares the permission that an endpoint requires. With authentication on, an endpoint without this metadata is denied to all clients.
/// </summary>
/// <param name="Kind">The kind of resource, as in permissions. Null if each name in the request has its own kind.</param>
/// <param name="Verb">The required permission level, or null to derive it from the HTTP method.</param>
/// <param name="Area">The area with which operators can make the endpoint public, or null if it always requires authentication.</param>
internal sealed record RouteAccess(string? Kind, Verb? Verb, PublicEndpointGroup? Area)
{
    /// <summary>The kind for endpoints about the service as a whole. It has no names, so only a permission on <c>*</c> covers it.</summary>
    internal const string Service = "service";

    /// <summary>For an endpoint without a <see cref="Kind"/>: the client needs the permission on some name of one of these kinds.</summary>
    internal IReadOnlyList<string>? AnyKindOf { get; init; }

    /// <summary>Returns the required level. By default GET and HEAD need read, POST needs use, and all other methods need admin.</summary>
    internal Verb VerbOf(string method) =>
        Verb
        ?? method switch
        {
            "GET" or "HEAD" => Principals.Verb.Read,
            "POST" => Principals.Verb.Use,
            _ => Principals.Verb.Admin,
        };
}

/// <summary>The kinds of resources, collected while the route groups are mapped.</summary>
internal sealed class ResourceKinds
{
    internal SortedSet<string> All { get; } = new(StringComparer.Ordinal);
}

/// <summary>Declares the permissions that endpoints require.</summary>
internal static class RouteAccessExtensions
{
    /// <summary>Declares the permission that a client needs on each resource name in the request's path or body.</summary>
    /// <param name="endpoints">One endpoint, or a group.</param>
    /// <param name="kind">The kind of resource, as in permissions. Null if each name in the request has its own kind.</param>
    /// <param name="verb">The required level, if it differs from the default of <see cref="RouteAccess.VerbOf"/>.</param>
    /// <param name="area">The area with which operators can make the endpoints public.</param>
    internal static TBuilder WithPermission<TBuilder>(
        this TBuilder endpoints,
        string? kind,
        Verb? verb = null,
        PublicEndpointGroup? area = null
    )
        where TBuilder : IEndpointConventionBuilder
    {
        if (endpoints is IEndpointRouteBuilder group && kind is not (null or RouteAccess.Service))
        {
            group.ServiceProvider.GetRequiredService<ResourceKinds>().All.Add(kind);
        }

        return endpoints.WithMetadata(new RouteAccess(kind, verb, area));
    }
}
