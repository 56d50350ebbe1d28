using LockService.Api.OpenApi;

namespace LockService.Api.Leases;

/// <summary>OpenAPI examples for the lease endpoints.</summary>
internal static class LeaseExamples
{
    internal static readonly Examples All = new("report")
    {
        Requests = new Dictionary<string, string>
        {
            ["renewLeases"] = $$"""{ "leaseIds": ["{{Examples.LeasePlaceholder}}"], "ttlMs": 600000 }""",
            ["releaseLeases"] = $$"""{ "leaseIds": ["{{Examples.LeasePlaceholder}}"] }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["renewLeases"] = $$"""
                { "renewed": [{ "leaseId": "e{{Examples.Lease}}.scheduler", "ttlMs": 600000, "expiresAt": "2026-01-31T09:25:00.000Z" }],
                  "lost": ["l{{Examples.Lease}}.report"] }
                """,
            ["releaseLeases"] = $$"""{ "released": 1, "lost": ["l{{Examples.Lease}}.report"] }""",
            ["getLease"] = """
                { "kind": "lock", "name": "report", "owner": "billing-7", "mode": "exclusive", "fencingToken": 4294967338, "remainingMs": 21500,
                  "ttlMs": 600000, "acquiredAt": "2026-01-31T09:15:00.000Z", "metadata": { "job": "42" } }
                """,
            ["listenToRevokedLeases"] = """
                event: revoked
                id: 5f0c1a7e90b2-19
                data: {"fencingToken":4294967338}


                """,
            ["listenToLease"] = """
                event: expired
                id: 5f0c1a7e90b2-19
                data: {"name":"report","owner":"billing-7","mode":"exclusive","fencingToken":4294967338}


                """,
        },
    };
}
