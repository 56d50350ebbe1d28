using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Contracts.Audit;

namespace LockService.Api.Guards;

/// <summary>The endpoint that queries this instance's recent audit records.</summary>
internal static class AuditEndpoints
{
    private static readonly Examples s_examples = new("")
    {
        Replies = new Dictionary<string, string>
        {
            ["getAudit"] = """
                { "items": [{ "at": "2026-01-31T09:15:00.000Z", "principal": "alice", "address": "10.0.0.9", "method": "DELETE", "route": "/v1/locks/{name}",
                  "kind": "locks", "resources": ["report"], "status": 204, "reason": "stuck since the morning" }] }
                """,
        },
    };

    public static void MapAudit(this IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/v1/audit")
            .WithTags("Service")
            .WithMetadata(s_examples)
            .WithPermission(null, Verb.Admin)
            .MapMethods("", Methods.GetAndHead, Get)
            .WithName("getAudit");

    /// <summary>Query the audit log</summary>
    /// <remarks>
    /// Returns recent changes, and requests that were rejected by authentication, authorization or a quota. It covers only what this
    /// instance holds in memory since it started, up to `LockService:AuditMemoryMegabytes`; the full audit log is in the logs of all
    /// instances, in the category `LockService.Audit`. A request with several kinds of resources or many names has several items. Requires
    /// the `admin` permission on the resource, or on `service` if `kind` is omitted. Names that you may not administer are omitted.
    /// </remarks>
    private static OkJson<AuditReply> Get(AuditQuery query, AuditMemory memory) =>
        JsonResults.Ok(new AuditReply(AuditSearch.Find(memory.Read(), query)));
}
