using LockService.Api.OpenApi;

namespace LockService.Api.Elections;

/// <summary>OpenAPI examples for the election endpoints.</summary>
internal static class ElectionExamples
{
    /// <summary>An example leader, shared by the response and error examples.</summary>
    internal const string Leader = """
        { "candidate": "node-3", "value": { "address": "10.0.0.3:7000" }, "term": 4294967338, "electedAt": "2026-01-31T09:15:00.000Z", "remainingMs": 21500 }
        """;

    private const string Leadership = $$"""
        { "name": "scheduler", "candidate": "node-3", "value": { "address": "10.0.0.3:7000" }, "term": 4294967338, "leaseId": "e{{Examples.Lease}}.scheduler",
          "fencingToken": 4294967338, "ttlMs": 600000, "waitedMs": 0, "acquiredAt": "2026-01-31T09:15:00.000Z", "expiresAt": "2026-01-31T09:25:00.000Z" }
        """;

    private const string State = $$"""{ "name": "scheduler", "leader": {{Leader}}, "candidates": ["node-5"] }""";

    internal static readonly Examples All = new("scheduler")
    {
        Requests = new Dictionary<string, string>
        {
            ["campaign"] = """{ "candidate": "node-3", "value": { "address": "10.0.0.3:7000" }, "ttlMs": 600000, "waitMs": 0 }""",
            ["renewLeadership"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}", "ttlMs": 600000 }""",
            ["proclaim"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}", "value": { "address": "10.0.0.3:7001" } }""",
            ["resign"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}" }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["campaign"] = Leadership,
            ["renewLeadership"] = Leadership,
            ["proclaim"] = Leadership,
            ["getElection"] = State,
            ["listElections"] = $$"""{ "items": [{{State}}], "next": "scheduler" }""",
            ["listenToElection"] = """
                event: resync
                id: 5f0c1a7e90b2-17
                data: {"name":"scheduler","leader":null,"candidates":[]}

                event: elected
                id: 5f0c1a7e90b2-18
                data: {"name":"scheduler","candidate":"node-3","value":{"address":"10.0.0.3:7000"},"term":4294967338}


                """,
        },
    };
}
