using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Service;

/// <summary>What the service tells of itself.</summary>
internal static class ServiceEndpoints
{
    public static void MapService(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder service = routes
            .MapGroup("")
            .WithTag("Service", "What the service tells of itself.")
            .WithMetadata(ServiceExamples.All)
            .WithPermission(RouteAccess.Service);
        RouteGroupBuilder probes = service.MapGroup("").WithPermission(RouteAccess.Service, area: PublicArea.Probes);
        RouteGroupBuilder document = service
            .MapGroup("")
            .ExcludeFromDescription()
            .WithPermission(RouteAccess.Service, area: PublicArea.Document);
        service.MapRead("/v1/status", GetStatus).WithName("getStatus");
        // Whoever may read something sees what they may read.
        service.MapGroup("").WithPermission(null).MapRead("/v1/hot", ListHot).WithName("listHotResources");
        probes.MapRead("/livez", GetLive).WithName("getLive");
        probes.MapRead("/readyz", GetReady).WithName("getReady");
        probes.MapRead("/healthz", GetReady).WithName("getHealth");
        document.MapRead("/openapi.yaml", (ContractDocument document) => TypedResults.Text(document.Yaml, "application/yaml"));
        document.MapRead("/openapi.json", (ContractDocument document) => TypedResults.Text(document.Json, "application/json"));
        document.MapRead($"{ProblemKind.Address}{{code}}", GetProblem);
    }

    /// <summary>See the state of the instance</summary>
    /// <remarks>The version, the instance and its connection to ZooKeeper. Answers also while ZooKeeper is away.</remarks>
    private static Answer<StatusReply> GetStatus(Coordination coordination)
    {
        StoreStatus store = coordination.Status;
        long? timeout = (long?)store.SessionTimeout?.TotalMilliseconds;
        var zooKeeper = new ZooKeeperReply(store.SessionState, store.SessionId, timeout, store.Server, store.Ensemble);
        return JsonAnswer.Ok(new StatusReply(ContractDocument.Version, coordination.InstanceId, store.Draining, zooKeeper));
    }

    /// <summary>Find what callers contend for most</summary>
    /// <remarks>
    /// Names the locks, elections, semaphores and computed values for which callers of this instance waited longest in the last five minutes, or which were
    /// held longest, or of which most leases were granted. Ask every instance for the whole picture. A few hundred are remembered, however many there are.
    /// </remarks>
    private static Answer<HotReply> ListHot(HotQuery query, Coordination coordination, HttpContext context)
    {
        IReadOnlyList<HotResource> found = coordination.Hot.Find(query.By, query.Limit, AccessCheck.Readable(context, HotResource.Kinds));
        return JsonAnswer.Ok(
            new HotReply(HotQuery.Measures[(int)query.By], (long)HotResources.Window.TotalMilliseconds, [.. found.Select(ToReply)])
        );
    }

    private static Results<ContentHttpResult, NotFound> GetProblem(string code) =>
        ProblemEntries.Find(code) is { } entry ? TypedResults.Text(entry) : TypedResults.NotFound();

    private static HotResourceReply ToReply(HotResource hot) =>
        new(hot.Kind, hot.Name, hot.Grants, hot.Refusals, hot.Waits, (long)hot.Waited.TotalMilliseconds, (long)hot.Held.TotalMilliseconds);

    /// <summary>Whether the process lives</summary>
    /// <remarks>Says nothing of ZooKeeper: restarting the process would not bring it back.</remarks>
    private static Answer<ProbeReply> GetLive() => JsonAnswer.Ok(new ProbeReply("live"));

    /// <summary>Whether the instance can serve</summary>
    /// <remarks>Needs a live ZooKeeper session, and fails as soon as the instance begins to shut down.</remarks>
    private static Results<Answer<ProbeReply>, NotReady> GetReady(Coordination coordination)
    {
        StoreStatus store = coordination.Status;
        return store.Connected && !store.Draining ? JsonAnswer.Ok(new ProbeReply("ready")) : new NotReady(store.Draining);
    }
}
