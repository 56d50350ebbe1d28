using LockService.Api.OpenApi;

namespace LockService.Api.Preview.Groups;

/// <summary>OpenAPI examples for the group endpoints.</summary>
internal static class GroupExamples
{
    private const string Lease = $$"""
        { "name": "workers", "member": "worker-3", "generation": 8589934677, "leaseId": "g{{Examples.Lease}}.workers", "fencingToken": 4294967338,
          "ttlMs": 600000, "waitedMs": 0, "acquiredAt": "2026-01-31T09:15:00.000Z", "expiresAt": "2026-01-31T09:25:00.000Z" }
        """;

    private const string State = """
        { "name": "workers", "generation": 8589934677, "members": [
          { "member": "worker-3", "data": { "address": "10.0.0.3:7000" }, "weight": 1, "joinedAt": "2026-01-31T09:15:00.000Z", "remainingMs": 21500 }] }
        """;

    internal static readonly Examples All = new("workers")
    {
        Requests = new Dictionary<string, string>
        {
            ["joinGroup"] = """{ "member": "worker-3", "data": { "address": "10.0.0.3:7000" }, "weight": 1, "ttlMs": 600000 }""",
            ["renewMember"] =
                $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}", "ttlMs": 600000, "data": { "address": "10.0.0.3:7001" } }""",
            ["leaveGroup"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}" }""",
            ["getAssignment"] = $$"""
                { "leaseId": "{{Examples.LeasePlaceholder}}", "partitions": 64, "released": [{ "partition": 7, "fencingToken": 4294967301 }], "after": 8589934683, "waitMs": 0 }
                """,
        },
        Replies = new Dictionary<string, string>
        {
            ["joinGroup"] = Lease,
            ["renewMember"] = Lease,
            ["getAssignment"] = """
                { "generation": 8589934689, "partitions": 64, "assigned": [{ "partition": 3, "fencingToken": 4294967301 }],
                  "revoked": [{ "partition": 8, "fencingToken": 4294967301 }], "syncAfterMs": 2000 }
                """,
            ["getGroup"] = State,
            ["listGroups"] = $$"""{ "items": [{{State}}], "next": "workers" }""",
            ["listenToGroup"] = """
                event: resync
                id: 5f0c1a7e90b2-17
                data: {"name":"workers","generation":8589934676,"members":[]}

                event: joined
                id: 5f0c1a7e90b2-18
                data: {"name":"workers","member":"worker-3","data":{"address":"10.0.0.3:7000"},"weight":1}


                """,
        },
    };
}
