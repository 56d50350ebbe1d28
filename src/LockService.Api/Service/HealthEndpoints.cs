using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Api.Settings;
using LockService.Contracts.Service;
using LockService.Recipes;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace LockService.Api.Service;

/// <summary>The liveness and readiness probes. They are ASP.NET Core health checks whose responses use the API's JSON formats.</summary>
internal static class HealthEndpoints
{
    private static readonly ParameterMetadata s_authenticate = QueryFlags.Describe(
        "authenticate",
        "Whether to also fail if the service requires a credential and does not accept this request's. No permission is needed."
    );

    internal static void AddHealthProbes(this WebApplicationBuilder builder) =>
        builder.Services.AddHealthChecks().AddCheck<StoreHealthCheck>(StoreHealthCheck.Name);

    internal static void MapHealthProbes(this RouteGroupBuilder service)
    {
        // PublicEndpointGroup.Probes also exempts the probes from the quotas, so a client at its limit cannot make the instance look
        // unhealthy.
        RouteGroupBuilder probes = service.MapGroup("").WithPermission(RouteAccess.Service, area: PublicEndpointGroup.Probes);
        probes.MapProbe("/livez", runChecks: false, WriteLiveAsync).WithName("getLive");

        RouteGroupBuilder readiness = probes
            .MapGroup("")
            .WithMetadata(new ProblemMetadata(ProblemKind.StoreUnavailable), new ProblemMetadata(ProblemKind.Draining))
            .WithMetadata(
                s_authenticate,
                new CredentialProbeMetadata(context => QueryFlags.Read(context, s_authenticate.Name)),
                new ProblemMetadata(ProblemKind.Unauthenticated),
                new ProblemMetadata(ProblemKind.AuthenticationUnavailable),
                new ProblemMetadata(ProblemKind.QuotaExceeded)
            );
        readiness.MapProbe("/readyz", runChecks: true, WriteReadyAsync).WithName("getReady");
        readiness.MapProbe("/healthz", runChecks: true, WriteReadyAsync).WithName("getHealth");
    }

    private static IEndpointConventionBuilder MapProbe(
        this RouteGroupBuilder routes,
        string pattern,
        bool runChecks,
        Func<HttpContext, HealthReport, Task> writer
    )
    {
        var options = new HealthCheckOptions
        {
            Predicate = _ => runChecks,
            ResponseWriter = writer,
            // CommonHttpRulesMiddleware already sets Cache-Control: no-store on every response.
            AllowCachingResponses = true,
        };

        // An endpoint appears in the OpenAPI document only if it has a MethodInfo, whose XML comment becomes its description.
        return routes
            .MapHealthChecks(pattern, options)
            .WithMetadata(
                writer.Method,
                new HttpMethodMetadata(Methods.GetAndHead),
                new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(ProbeReply), ["application/json"])
            );
    }

    /// <summary>Liveness probe</summary>
    /// <remarks>Succeeds while the process serves requests. It does not check ZooKeeper, because a restart would not bring ZooKeeper back.</remarks>
    private static Task WriteLiveAsync(HttpContext context, HealthReport report) =>
        BufferedJson.From(TypedResults.Ok(new ProbeReply("live"))).ExecuteAsync(context);

    /// <summary>Readiness probe</summary>
    /// <remarks>Succeeds while the instance can commit writes to ZooKeeper in time. Fails as soon as the instance begins to shut down.</remarks>
    private static Task WriteReadyAsync(HttpContext context, HealthReport report)
    {
        if (report.Status != HealthStatus.Unhealthy)
        {
            return BufferedJson
                .From(TypedResults.Ok(new ProbeReply(report.Status == HealthStatus.Degraded ? "disk-full" : "ready")))
                .ExecuteAsync(context);
        }

        HealthReportEntry failed = report.Entries.Values.First(entry => entry.Status == HealthStatus.Unhealthy);
        ProblemKind kind = failed.Data.GetValueOrDefault(nameof(ProblemKind)) as ProblemKind ?? ProblemKind.StoreUnavailable;
        return new ProblemResult(kind, failed.Description ?? kind.Example).ExecuteAsync(context);
    }

    private sealed class StoreHealthCheck(CoordinationInstance coordination) : IHealthCheck
    {
        internal const string Name = "store";

        private const string DiskFull = "The disk of the embedded store is full.";
        private const string Stalled = "The embedded store is starting, or its disk is too slow.";

        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(
                coordination.Status switch
                {
                    { Draining: true } => Unhealthy(ProblemKind.Draining, "This instance is shutting down."),
                    { Connected: false } when coordination.IsDiskFull => Unhealthy(ProblemKind.StoreUnavailable, DiskFull),
                    { Connected: false } when coordination.Refusal is { } refusal => Unhealthy(ProblemKind.StoreUnavailable, refusal.Cause),
                    { Connected: false, Ensemble: [] } => Unhealthy(ProblemKind.StoreUnavailable, Stalled),
                    { SessionState: not "connected" } => Unhealthy(ProblemKind.StoreUnavailable, "There is no live ZooKeeper session."),
                    { Connected: false } => Unhealthy(ProblemKind.StoreUnavailable, "Writes to ZooKeeper do not commit in time."),
                    // A full disk does not fail the probe: a load balancer would then also hold back the requests that free space.
                    _ when coordination.IsDiskFull => HealthCheckResult.Degraded(DiskFull),
                    _ => HealthCheckResult.Healthy(),
                }
            );

        private static HealthCheckResult Unhealthy(ProblemKind kind, string description) =>
            HealthCheckResult.Unhealthy(description, data: new Dictionary<string, object> { [nameof(ProblemKind)] = kind });
    }
}
