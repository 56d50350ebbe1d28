using LockService.Api.OpenApi;

namespace LockService.Api.Queues;

/// <summary>OpenAPI examples for the queue endpoints.</summary>
internal static class QueueExamples
{
    internal const string Message = "6d0e2c97b1f04a35-7e3a91c4-5-42";
    internal const string Version = "3f9a1c07d2e48b56";
    private const string Delivery = $"c45762d307ab6fa7b4794dcc50f1ab6c-{Message}";

    private const string QueueReply = """
        { "name": "emails", "ready": 12, "delayed": 0, "leased": 3, "deadLettered": 1, "oldestAgeMs": 4200, "paused": false,
          "settings": { "maxLength": 100000, "maxDeliveries": 5, "backoffMs": 1000, "maxBackoffMs": 300000, "onDeadLetter": "stop", "deduplicate": "window",
            "deduplicationWindowMs": 300000, "maxHoldMs": 0 }, "asOf": "6d0e2c97b1f04a35-1207-0-0-0-0-0-58-0-0-0-0" }
        """;

    private const string DeadMessage = $$"""
        { "messageId": "{{Message}}", "state": "dead", "body": { "to": "ann@example.com" }, "priority": 5, "deliveryCount": 5, "enqueuedAt": "2026-01-31T09:15:00.000Z",
          "deliveries": [{ "at": "2026-01-31T09:16:00.000Z", "ended": "rejected", "owner": "mailer-2", "reason": "no such address" }], "version": "10" }
        """;

    internal static readonly Examples All = new("emails")
    {
        Requests = new Dictionary<string, string>
        {
            ["enqueueMessages"] = """{ "body": { "to": "ann@example.com" }, "priority": 5 }""",
            ["dequeueMessages"] = """{ "max": 1, "waitMs": 0, "leaseMs": 600000, "owner": "mailer-2" }""",
            ["ackMessages"] = $$"""{ "leaseIds": ["{{Examples.LeasePlaceholder}}"] }""",
            ["nackMessages"] =
                $$"""{ "leaseIds": ["{{Examples.LeasePlaceholder}}"], "outcome": "failed", "reason": "mail server is down" }""",
            ["setQueue"] = """{ "maxLength": 100000, "maxDeliveries": 5, "backoffMs": 1000 }""",
            ["redriveMessages"] = $$"""{ "messageIds": ["{{Message}}"] }""",
            ["purgeMessages"] = """{ "state": "dead" }""",
            ["purgeGroup"] = """{ "groupId": "customer-7", "state": "all" }""",
            ["changeMessage"] = """{ "delayMs": 0 }""",
            ["extendMessages"] = $$"""{ "leaseIds": ["{{Examples.LeasePlaceholder}}"], "leaseMs": 600000 }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["enqueueMessages"] = $$"""{ "messageId": "{{Message}}", "duplicate": false }""",
            ["dequeueMessages"] = $$"""
                { "messages": [{ "messageId": "{{Message}}", "leaseId": "{{Delivery}}", "body": { "to": "ann@example.com" }, "priority": 5, "deliveryCount": 1,
                  "enqueuedAt": "2026-01-31T09:15:00.000Z", "leaseMs": 600000 }] }
                """,
            ["ackMessages"] = """{ "acked": 1, "lost": [] }""",
            ["nackMessages"] = """{ "nacked": 1, "lost": [] }""",
            ["getQueue"] = QueueReply,
            ["setQueue"] = QueueReply,
            ["listQueues"] = $$"""{ "items": [{{QueueReply}}], "next": "emails" }""",
            ["listMessages"] = $$"""
                { "items": [{{DeadMessage}}], "next": null }
                """,
            ["getMessage"] = DeadMessage,
            ["changeMessage"] = DeadMessage.Replace("\"dead\"", "\"ready\"", StringComparison.Ordinal),
            ["pauseQueue"] = QueueReply.Replace("\"paused\": false", "\"paused\": true", StringComparison.Ordinal),
            ["resumeQueue"] = QueueReply,
            ["redriveMessages"] = """{ "redriven": 3 }""",
            ["listenToQueue"] = $$$"""
                event: resync
                id: 5f0c1a7e90b2-17
                data: {"name":"emails","ready":12,"delayed":0,"leased":3,"deadLettered":0,"oldestAgeMs":4200,"paused":false,"settings":{"maxLength":100000,"maxDeliveries":5,"backoffMs":1000,"maxBackoffMs":300000,"onDeadLetter":"stop","deduplicate":"window","deduplicationWindowMs":300000,"maxHoldMs":0}}

                event: dead-lettered
                id: 5f0c1a7e90b2-18
                data: {"name":"emails","messageId":"{{{Message}}}"}


                """,
            ["purgeMessages"] = """{ "purged": 3 }""",
            ["purgeGroup"] = """{ "purged": 3, "leased": 0 }""",
            ["extendMessages"] = """{ "extended": 1, "lost": [], "outOfTime": [] }""",
        },
    };
}
