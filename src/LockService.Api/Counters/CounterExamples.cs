using LockService.Api.OpenApi;

namespace LockService.Api.Counters;

/// <summary>OpenAPI examples for the counter endpoints.</summary>
internal static class CounterExamples
{
    private const string CounterReply =
        """{ "name": "orders", "value": 43, "version": 4294967402, "modifiedAt": "2026-01-31T09:15:00.000Z" }""";

    internal static readonly Examples All = new("orders")
    {
        Requests = new Dictionary<string, string>
        {
            // Postman imports an example whose only field is "value" as that value.
            ["setCounter"] = """{ "value": 42, "ttlMs": null }""",
            ["incrementCounter"] = """{ "by": 1, "min": 0, "max": 1000000, "initial": 0 }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["incrementCounter"] = """{ "name": "orders", "value": 43, "previous": 42 }""",
            ["getCounter"] = CounterReply,
            ["setCounter"] = CounterReply,
            ["listCounters"] = $$"""{ "items": [{{CounterReply}}], "next": "orders" }""",
        },
    };
}
