using LockService.FaultTests.Controls;

namespace LockService.Simulation.Tests;

/// <summary>
/// Guards that matter only if two things happen within a millisecond or two, in one order, which a fault suite in real time cannot count on meeting. Each with
/// what clients must do to miss it; null if most of them do it anyway.
/// </summary>
internal static class RareMutants
{
    internal static IReadOnlyList<(Mutant Mutant, string? Play)> All { get; } =
    [
        (
            new()
            {
                Name = "expired-whatever-its-version",
                Guard = "A lease is ended on the version that was seen unchanged: a renewal between the last look and the end wins.",
                Checker = "leases",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Leases/LeaseExpiry.cs",
                        "LockEventType.Expired, node.Stat.Version)",
                        "LockEventType.Expired)"
                    ),
                ],
            },
            null
        ),
        (
            new()
            {
                Name = "refused-beside-its-twin",
                Guard =
                    "Before a request under a key is refused, its record is looked for: the reason may be that its twin has succeeded at another instance.",
                Checker = "leases",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Store/Idempotency/IdempotentRequests.cs",
                        "                    outcome = await FindInSyncAsync(record, deadline).ConfigureAwait(false);\n                    if (outcome is null && !record.Collided)",
                        "                    outcome = record.Collided ? await FindInSyncAsync(record, deadline).ConfigureAwait(false) : null;\n                    if (outcome is null && !record.Collided)"
                    ),
                ],
            },
            null
        ),
        (
            new()
            {
                Name = "read-of-an-older-tree",
                Guard = "A read waits until its server has caught up with the leader.",
                Checker = "counters",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Store/SharedReads.cs",
                        "Task sync = Round.Exists(request => request.Latest)",
                        "Task sync = Round.Exists(request => false)"
                    ),
                ],
            },
            null
        ),
        (
            new()
            {
                Name = "small-requests-overtake-large-ones",
                Guard = "Whoever wants few permits waits behind one who wants more than there are.",
                Checker = "permit log",
                Edits = Mutants.OvertakenIf("waiter.Lease.Permits > 0"),
            },
            "semaphores"
        ),
        (
            new()
            {
                Name = "looked-at-in-an-earlier-life",
                Guard =
                    "What a change of several queues only looked at must be the same queue still, and not one that has come to the same version.",
                Checker = "log",
                Edits =
                [
                    new(
                        "src/LockService.Recipes/Engine/DocumentParticipant.cs",
                        "kind.Dependents?.AddTo(unit, Resource, _written, _written);",
                        ""
                    ),
                ],
            },
            "multiLocks"
        ),
    ];
}
