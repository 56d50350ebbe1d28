using LockService.FaultTests.Controls;

namespace LockService.Simulation.Tests;

/// <summary>Guards of configuration, rate limits, computed values and transactions, each with what clients must do to miss it.</summary>
internal static class DocumentMutants
{
    internal static IReadOnlyList<(Mutant Mutant, string Play)> All { get; } =
    [
        (
            new()
            {
                Name = "read-at-several-moments",
                Guard = "What belongs together is read by one request.",
                Checker = "transfers",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Store/Commit/MultiDocumentTransaction.cs",
                        "(client, token) => services.Reads.GetDataAsync(client, paths, latest: true, token)",
                        "async (client, token) => { var read = new List<NodeData?>(); foreach (string path in paths) { read.AddRange(await services.Reads.GetDataAsync(client, [path], latest: true, token).ConfigureAwait(false)); } return read.ToArray(); }"
                    ),
                ],
            },
            "transfers"
        ),
        (
            new()
            {
                Name = "transaction-without-record",
                Guard = "A transaction under a key leaves its record with its effect, so that a repetition has none.",
                Checker = "counters",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Transactions/Transactions.cs",
                        "            unit => record?.AddTo(unit, JsonSerializer.SerializeToUtf8Bytes(\n                new StoredTransaction(succeeded, [.. results.Select(one => one.Settled())]), StoredTransactionJson.Default.StoredTransaction)),\n",
                        "            _ => { },\n"
                    ),
                ],
            },
            "transfers"
        ),
        (
            new()
            {
                Name = "published-whoever-computes",
                Guard = "A value is published in the transaction that ends its loader's lease.",
                Checker = "once",
                Edits = [new("src/LockService.Recipes/Once/Once.cs", "() => loader.TryRelease() && document", "() => document")],
            },
            "once"
        ),
        (
            new()
            {
                Name = "computed-beside-a-value",
                Guard = "Whoever gets the turn to compute looks once more whether a value has come meanwhile.",
                Checker = "once",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Once/Once.cs",
                        "        if (value is null)\n",
                        "        if (result is AcquireResult.Granted)\n"
                    ),
                ],
            },
            "once"
        ),
        (
            new()
            {
                Name = "poll-answered-from-the-past",
                Guard = "A long poll is answered by what was written after the state that it began with.",
                Checker = "configuration",
                Edits = [new("src/LockService.Recipes/Engine/DocumentDirectory.cs", " && node.Stat.ModifiedZxid > after", "")],
            },
            "configuration"
        ),
        (
            new()
            {
                Name = "stream-goes-back",
                Guard = "A stream tells nothing that was before the state with which it began.",
                Checker = "configuration",
                Edits =
                [
                    new("src/LockService.Recipes/Configuration/Configuration.cs", " && one.Tag > told.GetValueOrDefault(one.Key)", ""),
                ],
            },
            "configuration"
        ),
        (
            new()
            {
                Name = "refused-from-memory",
                Guard =
                    "What this instance knows of its last write is enough to change something, but not to refuse a change: another instance may have written since.",
                Checker = "configuration",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Store/Commit/MultiDocumentTransaction.cs",
                        "if (isKnown)",
                        "if (isKnown && _parts.Length == 0)"
                    ),
                ],
            },
            "configuration"
        ),
        (
            new()
            {
                Name = "enqueued-for-a-time-that-had-its-message",
                Guard = "A schedule's message is enqueued on condition that the schedule is still the one that was due.",
                Checker = "schedules",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Schedules/Schedules.cs",
                        "new(present.Zxid == seen.Zxid, after",
                        "new(present.Content is not null, after"
                    ),
                ],
            },
            "schedules"
        ),
        (
            new()
            {
                Name = "given-back-under-others",
                Guard = "Who leaves in front of others gives nothing back: they know already when it is their turn.",
                Checker = "rate-limits",
                Edits = [new("src/LockService.Recipes/RateLimits/TokenBucket.cs", "DueAt > due + RoundingMs ? null : ", "")],
            },
            "rateLimits"
        ),
        (
            new()
            {
                Name = "full-beside-those-who-wait",
                Guard = "A removal does not forget what others wait for, or they would get it beside a full limit.",
                Checker = "rate-limits",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/RateLimits/RateLimits.cs",
                        "present.IsWaitedFor ? present.GivenBack(long.MaxValue) : null",
                        "null"
                    ),
                ],
            },
            "rateLimits"
        ),
        (
            new()
            {
                Name = "window-that-forgets-too-soon",
                Guard = "What was taken counts for a whole window, wherever that begins.",
                Checker = "rate-limits",
                Edits = [new("src/LockService.Recipes/RateLimits/RateLimitFigures.cs", "at + WindowMs", "at + (WindowMs / 2)")],
            },
            "rateLimits"
        ),
    ];
}
