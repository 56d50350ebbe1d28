using LockService.Api.OpenApi;

namespace LockService.Api.Once;

/// <summary>The document's examples about values that one computes for all.</summary>
internal static class OnceExamples
{
    internal static readonly Examples All = new("prices")
    {
        Requests = new Dictionary<string, string>
        {
            ["getOnce"] = """{ "ttlMs": 30000, "waitMs": 10000, "owner": "shop-2" }""",
            ["publishOnce"] = $$"""{ "leaseId": "{{Examples.Lease}}", "value": { "apple": 0.4 }, "ttlMs": 60000 }""",
            ["renewOnce"] = $$"""{ "leaseId": "{{Examples.Lease}}", "ttlMs": 30000 }""",
            ["releaseOnce"] = $$"""{ "leaseId": "{{Examples.Lease}}" }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["getOnce"] = """{ "key": "prices", "role": "reader", "value": { "apple": 0.4 }, "ageMs": 1500 }""",
            ["renewOnce"] = $$"""
                { "name": "prices", "leaseId": "{{Examples.Lease}}", "fencingToken": 4294967338, "mode": "exclusive", "owner": "shop-2", "ttlMs": 30000,
                  "waitedMs": 0, "acquiredAt": "2026-01-31T09:15:00.000Z", "expiresAt": "2026-01-31T09:15:30.000Z" }
                """,
        },
    };
}
