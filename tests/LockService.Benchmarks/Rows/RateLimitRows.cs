using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Rows;

/// <summary>Rate limits beside counters.</summary>
internal static class RateLimitRows
{
    private const int Connections = 64;

    internal static Row Hot { get; } =
        new("rate-limit", "takes/s from one rate limit, 64 connections", async site =>
            [
                new(
                    await site.ServiceAsync(
                        Enumerable
                            .Range(0, Connections)
                            .Select(_ => new Repetition(
                                HttpRequest.Fixed("/v1/rate-limits/hot/take", """{"limit":1000000000,"windowMs":1000}"""),
                                "\"allowed\":true"
                            ))
                    )
                ),
                new(
                    await site.ServiceAsync(
                        Enumerable.Range(0, Connections).Select(_ => new Increments(["hot"])),
                        "service, increments/s of one counter"
                    ),
                    Target: 0.8
                ),
            ]
        );
}
