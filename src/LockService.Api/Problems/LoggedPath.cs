namespace LockService.Api.Problems;

/// <summary>Produces a request path that is safe to log.</summary>
internal static class LoggedPath
{
    /// <summary>The route parameter that holds the resource's name.</summary>
    internal const string Name = "name";

    /// <summary>The route parameter that holds a lease id, which must never be logged.</summary>
    internal const string Secret = "leaseId";

    /// <summary>Returns the path, or the route template if the path contains a lease id.</summary>
    internal static string Of(HttpContext context) =>
        context.Request.RouteValues.ContainsKey(Secret) && context.GetEndpoint() is RouteEndpoint route
            ? route.RoutePattern.RawText!
            : context.Request.Path;
}
