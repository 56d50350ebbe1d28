namespace LockService.Api.Settings;

/// <summary>A group of endpoints that operators can expose without authentication; see <see cref="AccessOptions.Public"/>.</summary>
internal enum PublicEndpointGroup
{
    /// <summary>The liveness and readiness probes. They are always public, because orchestrators and load balancers have no credential.</summary>
    Probes,

    /// <summary>The OpenAPI document and Swagger UI.</summary>
    Document,

    /// <summary>The Prometheus metrics.</summary>
    Metrics,

    /// <summary>The console's static files. Its data still comes from the authenticated API.</summary>
    Console,
}
