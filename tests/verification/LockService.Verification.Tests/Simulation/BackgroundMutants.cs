using LockService.Verification.Tests.Faults.Controls;

namespace LockService.Verification.Tests.Simulation;

/// <summary>Mutants whose background work throws after it has done its job. Clients notice nothing, so only the log reveals them.</summary>
internal static class BackgroundMutants
{
    internal static IReadOnlyList<(Mutant Mutant, string? Workload)> All { get; } =
    [
        (ThrowsAfter("sweep-throws", "src/LockService.Store/Sweeping/SweepRunner.cs", "await RunAsync(sweep, stop);"), null),
        (
            ThrowsAfter("queue-watcher-throws", "src/LockService.Recipes/Queues/Dequeueing/QueueWatcher.cs", "inbox.Post(seen);"),
            "mixedQueues"
        ),
    ];

    private static Mutant ThrowsAfter(string name, string file, string statement) =>
        new()
        {
            Name = name,
            Guard = "Background work violates no invariant.",
            Checker = "convergence",
            Edits = [new(file, statement, statement + """ LockService.Store.Invariant.Check(false, "Injected by a mutant.");""")],
        };
}
