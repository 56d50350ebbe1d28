using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Rows;

/// <summary>Transactions of four operations on four resources.</summary>
internal static class TransactionRows
{
    private const int Connections = 64;

    internal static Row Four { get; } =
        new("transactions", "transactions/s of four operations, 64 connections with resources of their own", async site =>
            [
                new(await site.ServiceAsync(Enumerable.Range(0, Connections).Select(FourOf))),
                new(
                    await site.ServiceAsync(
                        Enumerable.Range(0, Connections).Select(i => new Increments([$"one-{i}"])),
                        "service, single increments/s"
                    )
                ),
            ]
        );

    internal static Repetition FourOf(int number) =>
        new(
            HttpRequest.Fixed(
                "/v1/transactions",
                $$$"""
                {"then":[{"increment":{"counter":"from-{{{number}}}","by":-1}},{"increment":{"counter":"to-{{{number}}}"}},{"increment":{"counter":"moved-{{{number}}}"}},{"putConfig":{"key":"last-{{{number}}}","value":{{{number}}}}}]}
                """
            ),
            "\"succeeded\":true"
        );
}
