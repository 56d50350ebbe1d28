using LockService.Api.OpenApi;

namespace LockService.Api.Semaphores;

/// <summary>OpenAPI examples for the semaphore endpoints.</summary>
internal static class SemaphoreExamples
{
    /// <summary>An example holder, shared by the response and error examples.</summary>
    internal const string Holder = """
        { "owner": "billing-7", "permits": 2, "fencingToken": 4294967338, "acquiredAt": "2026-01-31T09:15:00.000Z", "remainingMs": 21500, "metadata": { "job": "42" }, "holderId": "9c1f07b25e6d48a3" }
        """;

    private const string Lease = $$"""
        { "name": "licences", "permits": 2, "leaseId": "s{{Examples.Lease}}.licences", "fencingToken": 4294967338, "owner": "billing-7", "ttlMs": 600000, "waitedMs": 0,
          "acquiredAt": "2026-01-31T09:15:00.000Z", "expiresAt": "2026-01-31T09:25:00.000Z" }
        """;

    private const string State = $$"""
        { "name": "licences", "limit": 5, "available": 3, "holders": [{{Holder}}],
          "waiters": [{ "position": 1, "owner": "billing-8", "permits": 4, "waitingMs": 1200 }], "queueLength": 1, "holderCount": 1, "inUse": 2 }
        """;

    internal static readonly Examples All = new("licences")
    {
        Requests = new Dictionary<string, string>
        {
            ["setSemaphore"] = """{ "limit": 5 }""",
            ["acquirePermits"] =
                """{ "permits": 2, "limit": 5, "ttlMs": 600000, "waitMs": 0, "owner": "billing-7", "metadata": { "job": "42" } }""",
            ["renewPermits"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}", "ttlMs": 600000 }""",
            ["releasePermits"] = $$"""{ "leaseId": "{{Examples.LeasePlaceholder}}" }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["setSemaphore"] = State,
            ["acquirePermits"] = Lease,
            ["renewPermits"] = Lease,
            ["getSemaphore"] = State,
            ["listSemaphores"] = $$"""{ "items": [{{State}}], "next": "licences" }""",
            ["listenToSemaphore"] = """
                event: resync
                id: 5f0c1a7e90b2-17
                data: {"name":"licences","limit":5,"available":5,"holders":[],"waiters":[],"queueLength":0}

                event: acquired
                id: 5f0c1a7e90b2-18
                data: {"name":"licences","owner":"billing-7","permits":2,"fencingToken":4294967338,"remainingMs":30000}


                """,
        },
    };
}
