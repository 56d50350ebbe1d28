using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Responses;
using LockService.Contracts.Service;
using LockService.Recipes;
using LockService.Recipes.Leases.Ranking;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Service;

/// <summary>The endpoints for status, health, contention statistics and the OpenAPI document.</summary>
internal static class ServiceEndpoints
{
    public static void MapService(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder service = routes
            .MapGroup("")
            .AddEndpointFilter(BufferedJson.FilterAsync)
            .WithTag("Service", "Instance status, health probes and diagnostics.")
            .WithMetadata(ServiceExamples.All)
            .WithPermission(RouteAccess.Service);
        RouteGroupBuilder document = service
            .MapGroup("")
            .ExcludeFromDescription()
            .WithPermission(RouteAccess.Service, area: PublicArea.Document);
        service.MapMethods("/v1/status", Methods.GetAndHead, GetStatus).WithName("getStatus");
        // No specific permission is required: the handler filters the result to the resources that the client may read.
        service.MapGroup("").WithPermission(null).MapMethods("/v1/hot", Methods.GetAndHead, ListHot).WithName("listHotResources");
        service.MapHealthProbes();
        document.MapMethods("/openapi.yaml", Methods.GetAndHead, (ContractDocument document) =>
            TypedResults.Text(document.Yaml, "application/yaml")
        );
        document.MapMethods("/openapi.json", Methods.GetAndHead, (ContractDocument document) =>
            TypedResults.Text(document.Json, "application/json")
        );
        document.MapMethods($"{ProblemKind.Address}{{code}}", Methods.GetAndHead, GetProblem);
    }

    /// <summary>Get the instance's status</summary>
    /// <remarks>
    /// Returns the version, the instance id, and the state of the ZooKeeper connection and of each ZooKeeper server. It also
    /// works while ZooKeeper is unavailable.
    /// </remarks>
    private static Ok<StatusReply> GetStatus(Coordination coordination)
    {
        StoreStatus store = coordination.Status;
        long? timeout = (long?)store.SessionTimeout?.TotalMilliseconds;
        ZooKeeperServerReply[] ensemble = [.. store.Ensemble.Select(server => new ZooKeeperServerReply(server.Address, server.StateName))];
        var zooKeeper = new ZooKeeperReply(store.SessionState, store.SessionId, timeout, store.Server, ensemble);
        return TypedResults.Ok(
            new StatusReply(ContractDocument.Version, coordination.InstanceId, store.Draining, zooKeeper, store.Connected)
            {
                DiskFull = coordination.IsDiskFull ? true : null,
            }
        );
    }

    /// <summary>List the most contended resources</summary>
    /// <remarks>
    /// Ranks locks, elections, semaphores and single-flight values by wait time, hold time or number of grants over the last five minutes.
    /// The statistics cover only this instance's clients, so query every instance for a complete picture. An instance tracks only the few
    /// hundred busiest resources.
    /// </remarks>
    private static Ok<HotReply> ListHot(HotQuery query, HotResources hot, HttpContext context)
    {
        IReadOnlyList<HotResource> found = hot.Find(query.By, query.Limit, AccessCheck.Readable(context, HotResource.Kinds));
        return TypedResults.Ok(
            new HotReply(HotQuery.Measures[(int)query.By], (long)HotResources.Window.TotalMilliseconds, [.. found.Select(ToReply)])
        );
    }

    private static Results<ContentHttpResult, NotFound> GetProblem(string code) =>
        ProblemEntries.Find(code) is { } entry ? TypedResults.Text(entry) : TypedResults.NotFound();

    private static HotResourceReply ToReply(HotResource hot) =>
        new(
            hot.Kind,
            hot.Name,
            hot.Grants,
            hot.Rejections,
            hot.Waits,
            (long)hot.Waited.TotalMilliseconds,
            (long)hot.Held.TotalMilliseconds
        );
}
