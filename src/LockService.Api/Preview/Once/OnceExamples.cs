using LockService.Api.OpenApi;

namespace LockService.Api.Preview.Once;

/// <summary>OpenAPI examples for the single-flight endpoints.</summary>
internal static class OnceExamples
{
    internal static readonly Examples All = new("prices")
    {
        Requests = new Dictionary<string, string>
        {
            ["getOnce"] = """{ "ttlMs": 600000, "waitMs": 10000, "owner": "shop-2" }""",
            ["publishOnce"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}", "value": { "apple": 0.4 }, "ttlMs": 60000 }""",
            ["renewOnce"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}", "ttlMs": 600000 }""",
            ["releaseOnce"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}" }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["getOnce"] = """{ "key": "prices", "role": "reader", "value": { "apple": 0.4 }, "ageMs": 1500 }""",
            ["renewOnce"] = $$"""
                { "name": "prices", "leaseId": "o{{Examples.Lease}}.prices", "fencingToken": 4294967338, "mode": "exclusive", "owner": "shop-2", "ttlMs": 600000,
                  "waitedMs": 0, "acquiredAt": "2026-01-31T09:15:00.000Z", "expiresAt": "2026-01-31T09:25:00.000Z" }
                """,
        },
    };
}
