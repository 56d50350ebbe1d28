namespace LockService.Api.Access;

/// <summary>Says of an endpoint what a caller needs for it. Endpoints without it are refused to everybody.</summary>
/// <param name="Kind">The kind of resource that it is about, as in permissions; null if all that it names tells its own.</param>
/// <param name="Verb">What is done with it; null if the method says so.</param>
/// <param name="Area">Where operators can open it to everybody; null if they cannot.</param>
/// <param name="IsNamedInPath">Whether names in its path are those of resources. Otherwise <see cref="ForeignName"/> makes them, and has them checked.</param>
internal sealed record RouteAccess(string? Kind, Verb? Verb, PublicArea? Area, bool IsNamedInPath)
{
    /// <summary>The kind of what is about the service as a whole. It has no names, so only a permission for all of them covers it.</summary>
    internal const string Service = "service";

    /// <summary>Whoever reads only reads, and whoever replaces or deletes overrules others. Endpoints that differ say so.</summary>
    internal Verb VerbOf(string method) =>
        Verb
        ?? method switch
        {
            "GET" or "HEAD" => Access.Verb.Read,
            "POST" => Access.Verb.Use,
            _ => Access.Verb.Admin,
        };
}

/// <summary>What operators can open to everybody: see <see cref="AccessOptions.Public"/>.</summary>
internal enum PublicArea
{
    /// <summary>Whether the instance lives and is ready.</summary>
    Probes,

    /// <summary>The contract, and the page that shows it.</summary>
    Document,

    /// <summary>What the instance measures.</summary>
    Metrics,

    /// <summary>The console's page, without what it shows.</summary>
    Console,
}

/// <summary>The kinds of resources, as groups of routes name them when they are mapped.</summary>
internal sealed class ResourceKinds
{
    internal SortedSet<string> All { get; } = new(StringComparer.Ordinal);
}

/// <summary>Declares what endpoints need.</summary>
internal static class RouteAccessExtensions
{
    /// <summary>Declares which permission a caller needs, on each name that the request has in its path or its body.</summary>
    /// <param name="endpoints">One endpoint, or a group.</param>
    /// <param name="kind">The kind of resource, as in permissions; null if all that the request names tells its own.</param>
    /// <param name="verb">Only if the method does not say it: see <see cref="RouteAccess.VerbOf"/>.</param>
    /// <param name="area">Where operators can open it to everybody.</param>
    /// <param name="isNamedInPath">False if <see cref="ForeignName"/> makes the names of the resources.</param>
    internal static TBuilder WithPermission<TBuilder>(
        this TBuilder endpoints,
        string? kind,
        Verb? verb = null,
        PublicArea? area = null,
        bool isNamedInPath = true
    )
        where TBuilder : IEndpointConventionBuilder
    {
        if (endpoints is IEndpointRouteBuilder group && kind is not (null or RouteAccess.Service))
        {
            group.ServiceProvider.GetRequiredService<ResourceKinds>().All.Add(kind);
        }

        return endpoints.WithMetadata(new RouteAccess(kind, verb, area, isNamedInPath));
    }
}
