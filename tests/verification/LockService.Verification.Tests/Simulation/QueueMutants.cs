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
        Of(
            "index-outlasts-connection",
            "The index is closed when its watch may have lost events.",
            new(
                Queues + "Indexing/QueueIndexWatcher.cs",
                "WatchEventType.Gap or WatchEventType.SessionEnded",
                "WatchEventType.SessionEnded"
            )
        ),
        Of(
            "index-used-before-its-events",
            "The buffered events are applied before each use of the index.",
            new(Queues + "Indexing/QueueIndexWatcher.cs", "ApplyEvents(); if (_open?.Session", "if (_open?.Session")
        ),
        Of(
            "index-ignores-blocked-group",
            "The index offers no message of a group that has become blocked.",
            new(Queues + "Indexing/QueueIndex.cs", "_blockedGroups.TryAdd(group, null);", "")
        ),
        Of(
            "index-skips-unblocked-group",
            "A segment is searched again when one of its groups is unblocked.",
            new(Queues + "Indexing/QueueIndex.cs", "segment.IsSkipped = false;", "")
        ),
        Of(
            "index-skips-changed-segment",
            "A segment is searched again when one of its messages changes.",
            new(Queues + "Indexing/IndexedSegment.cs", "IsSkipped = false;", "")
        ),
        Of(
            "index-keeps-changed-record",
            "A delivery record is read again after its message has changed.",
            new(Queues + "Indexing/QueueIndex.cs", "_records.Remove(name);", "")
        ),
        Of(
            "index-holds-back-blocking-message",
            "A returned message is not held back by the group that it blocks.",
            new(Queues + "Indexing/QueueIndex.cs", "!message.BlocksGroup &&", "")
        ),
        Of(
            "index-offers-group-twice",
            "A search finds at most one message of each group.",
            new(Queues + "Indexing/QueueIndex.cs", "isFirstOfGroup || message.Name.Group is null", "true")
        ),
        Of(
            "window-keeps-search-result",
            "The window discards the result of a search before it applies updates.",
            new(Queues + "Dequeueing/ReadyWindow.cs", "_isFromIndex = true;", "")
        ),
        Of(
            "index-passes-the-tail",
            "A search leaves out the messages that the tail does not count.",
            new(Queues + "Indexing/QueueIndex.cs", "message.Name.Number < end &&", "")
        ),
        Of(
            "extension-trusts-cached-limit",
            "An extension checks that the queue's maximum hold has not changed.",
            new(Queues + "Deliveries/DeliveryOperations.cs", "isExtension ? tail.Record.DeliveryRulesVersion : null", "null"),
            workload: "queues"
        ),
        Of(
            "extension-restarts-hold",
            "A hold counts from the start of its delivery.",
            new(Queues + "Storage/DeliveryRecord.cs", "Deliveries is [.., { HeldSince: 0 }]", "Deliveries is [.., _]"),
            workload: "queues"
        ),
        Of(
            "revocation-redelivers-at-once",
            "A revoked message stays leased until its lease ends.",
            new(Queues + "Administration/MessageEditor.cs", "if (isForced)", "if (true)"),
            workload: "queues"
        ),
    ];

    private static (Mutant, string?) Of(string name, string guard, Edit edit, string workload = "mixedQueues") =>
        (
            new()
            {
                Name = name,
                Guard = guard,
                Checker = workload == "queues" ? "queue" : "queue model",
                Edits = [edit],
            },
            workload
        );
}
