using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Controls;

/// <summary>
/// A build of the service with one safeguard (guard) deliberately removed. If the suite does not detect it, the suite proves nothing about
/// that guard. A mutant is a set of text edits to a copy of the sources, so the product needs no test switches.
/// </summary>
internal sealed record Mutant : SourcePatch
{
    /// <summary>Describes the guard that the mutant removes.</summary>
    internal required string Guard { get; init; }

    /// <summary>
    /// The name, or name prefix, of the checker that must report a violation. Other checkers may report violations too. With
    /// <see cref="DirectedTest"/>, a text that one of the test's violations must contain.
    /// </summary>
    internal required string Checker { get; init; }

    /// <summary>
    /// A test to run instead of random faults, for a failure that they rarely provoke. Given the mutant's executable, it returns the
    /// violations. Default: none.
    /// </summary>
    internal Func<string, Task<IReadOnlyList<string>>>? DirectedTest { get; init; }

    /// <summary>
    /// The faults to inject, with their weights, to provoke the failure that the guard prevents. Default: brief instance freezes, which
    /// suffice for guards that matter even without faults.
    /// </summary>
    internal IReadOnlyList<(INemesis Nemesis, int Weight)> Nemeses { get; init; } = [(InstanceNemeses.FreezeBriefly, 1)];
}
