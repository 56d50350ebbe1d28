using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Contracts;

namespace LockService.Api.Guards;

/// <summary>Who did what, as far as the instance remembers it.</summary>
internal static class AuditEndpoints
{
    private static readonly Examples s_examples = new("")
    {
        Replies = new Dictionary<string, string>
        {
            ["getAudit"] = """
                { "items": [{ "at": "2026-01-31T09:15:00.000Z", "principal": "alice", "address": "10.0.0.9", "method": "DELETE", "route": "/v1/locks/{name}",
                  "kind": "locks", "resource": "report", "status": 204, "reason": "stuck since the morning" }] }
                """,
        },
    };

    public static void MapAudit(this IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/v1/audit")
            .WithTags("Service")
            .WithMetadata(s_examples)
            .WithPermission(null, Verb.Admin)
            .MapRead("", Get)
            .WithName("getAudit");

    /// <summary>See who did what</summary>
    /// <remarks>
    /// The newest changes, and requests that were refused because of who asked or how much they have. It is what this one instance remembers since its start, up to
    /// `LockService:AuditMemoryMegabytes`; the logs of all instances have everything, under the category `LockService.Audit`. A request about several kinds of
    /// resources, or very many names, has several items. Needs `admin` on the resource, or on `service` for all; names on which you have none are left out.
    /// </remarks>
    private static Answer<AuditReply> Get(AuditQuery query, AuditMemory memory) =>
        JsonAnswer.Ok(new AuditReply(AuditSearch.Find(memory.Read(), query)));
}
