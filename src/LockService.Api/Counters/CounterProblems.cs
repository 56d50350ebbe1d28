using LockService.Api.Problems;
using LockService.Contracts.Counters;

namespace LockService.Api.Counters;

/// <summary>The errors specific to counters.</summary>
internal static class CounterProblems
{
    internal static readonly ProblemKind OutOfRange = new(
        CounterErrorCodes.OutOfRange,
        409,
        "The counter is out of range",
        "The result would be out of range. The counter 'orders' remains at 1000000."
    )
    {
        Record = typeof(CounterOutOfRangeProblem),
        ExampleFields = """{ "value": 1000000 }""",
    };

    internal static ResourceNotFound NotFound(string name) => new($"The counter '{name}' does not exist. The first increment creates it.");
}
