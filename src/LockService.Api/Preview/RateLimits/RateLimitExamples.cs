using LockService.Api.OpenApi;

namespace LockService.Api.Preview.RateLimits;

/// <summary>The OpenAPI examples for rate limits.</summary>
internal static class RateLimitExamples
{
    private const string Taken = """{ "name": "mail", "allowed": true, "remaining": 99, "retryAfterMs": 0, "resetMs": 60000 }""";
    private const string State = """{ "name": "mail", "limit": 100, "windowMs": 60000, "burst": 100, "remaining": 99, "resetMs": 60000 }""";

    internal static readonly Examples All = new("mail")
    {
        Requests = new Dictionary<string, string>
        {
            ["takeRateLimit"] = """{ "cost": 1, "limit": 100, "windowMs": 60000, "waitMs": 0 }""",
            ["giveBackRateLimit"] = """{ "cost": 1 }""",
        },
        Replies = new Dictionary<string, string>
        {
            ["takeRateLimit"] = Taken,
            ["getRateLimit"] = State,
            ["listRateLimits"] = $$"""{ "items": [{{State}}], "next": "mail" }""",
        },
    };
}
