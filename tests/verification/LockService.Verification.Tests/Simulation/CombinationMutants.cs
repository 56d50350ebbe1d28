using LockService.Verification.Tests.Faults.Controls;

namespace LockService.Verification.Tests.Simulation;

/// <summary>
/// Mutants that misbehave only if clients combine certain options. Each mutant is listed with the workload that exposes it.
/// </summary>
internal static class CombinationMutants
{
    private const string Recipes = "src/LockService.Recipes/";

    internal static IReadOnlyList<(Mutant Mutant, string? Workload)> All { get; } =
    [
        (
            new()
            {
                Name = "snapshot-from-a-separate-read",
                Guard = "A stream's snapshot is taken from the state of its feed, so that the events continue exactly from it.",
                Checker = "responses",
                Edits =
                [
                    new(
                        Recipes + "Leases/Reading/LeaseFeed.cs",
                        "(LeaseDocument document, long position) = await CaptureAsync(PublishedDocument, cancellationToken);",
                        "long position = Log.End; LeaseDocument document = await leaseStore.Of(resource.Kind).ReadAsync(resource.Name, cancellationToken);"
                    ),
                ],
            },
            "elections"
        ),
    ];
}
