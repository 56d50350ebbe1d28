using LockService.Verification.Tests.Faults.Controls;

namespace LockService.Verification.Tests.Simulation;

/// <summary>
/// Mutants (builds of the service with one safeguard removed) that misbehave only when several features of a queue are combined. Each is
/// listed with the workload that exposes it.
/// </summary>
internal static class QueueMutants
{
    private const string Queues = "src/LockService.Recipes/Queues/";

    internal static IReadOnlyList<(Mutant Mutant, string? Workload)> All { get; } =
    [
        Of(
            "acknowledgement-keeps-deduplication-key",
            "An acknowledgement frees its message's key for the later operations of the same transaction.",
            new(Queues + "Enqueueing/EnqueueBatch.cs", "_acknowledged.Contains(original)", "false")
        ),
        Of(
            "duplicate-without-check-of-original",
            "A write that drops a message as a duplicate checks that the original still exists.",
            new(Queues + "Enqueueing/EnqueueBatch.cs", "_originals.Add(original);", "")
        ),
        Of(
            "dequeue-without-order-checks",
            "A write that leases cached messages checks that no message has overtaken them.",
            new(Queues + "Dequeueing/MessageLeaser.cs", "addOrderChecks?.Invoke(write);", "")
        ),
        Of(
            "release-counts-delivery",
            "A released delivery does not count.",
            new(Queues + "Storage/DeliveryRecord.cs", "DeliveryCount - 1", "DeliveryCount")
        ),
        Of(
            "retries-always-first",
            "A first delivery comes next after a retry.",
            new(Queues + "Dequeueing/ReadyRetries.cs", "AreNext = !message.IsRetry;", "AreNext = true;")
        ),
    ];

    private static (Mutant, string?) Of(string name, string guard, Edit edit) =>
        (
            new()
            {
                Name = name,
                Guard = guard,
                Checker = "queue model",
                Edits = [edit],
            },
            "mixedQueues"
        );
}
