using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Locks;

/// <summary>The problems that only locks have.</summary>
internal static class LockProblems
{
    internal static readonly ProblemKind Held = new(
        LockErrorCodes.Held,
        409,
        "The lock is held",
        "The lock 'report' is held by 'billing-7'."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(LockHeldProblem),
        ExampleMembers = $$"""{ "holders": [{{LockExamples.Holder}}], "queueLength": 0 }""",
    };

    internal static readonly ProblemKind ConversionConflict = new(
        LockErrorCodes.ConversionConflict,
        409,
        "Another holder wants the lock alone",
        "Another holder of the lock waits to have it alone, and so for you: release the lock, and acquire it anew. You still share it."
    );
}

/// <summary>409: two holders that share a lock want it alone, and this one came second.</summary>
internal sealed class ConversionConflict()
    : ProblemResult(LockProblems.ConversionConflict, LockProblems.ConversionConflict.Example),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(LockProblems.ConversionConflict));
}

/// <summary>409: the lock is not free, with everything a caller needs to decide whether to try again.</summary>
internal sealed class LockHeld : ProblemResult, IEndpointMetadataProvider
{
    /// <summary>Owners of a deadlock that a sentence names.</summary>
    private const int MaxTold = 10;

    internal LockHeld(AcquireResult.Held held)
        : base(
            LockProblems.Held,
            Sentence(held.States[0]) + DeadlockIn(held),
            MembersOf(held.States[0]) with
            {
                Deadlock = held.Deadlock,
            }
        ) => RetryAfter = held.RetryAfter;

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(LockProblems.Held));

    /// <summary>What to add to the sentence if the caller waited for somebody who waits for them.</summary>
    internal static string DeadlockIn(AcquireResult.Held held) =>
        held.Deadlock is { } deadlock ? $" You wait for each other: {string.Join(" -> ", deadlock.Take(MaxTold))}." : "";

    internal static string Closed(LockState state) =>
        state.LastOwner is { } owner
            ? $"The lock '{state.Name}' stays closed for a while after '{owner}' has released it."
            : $"The lock '{state.Name}' is closed for a while, since its last lease was not released.";

    private static LockHeldProblem MembersOf(LockState state) =>
        new() { Holders = [.. state.Holders.Select(holder => holder.ToReply())], QueueLength = state.QueueLength };

    private static string Sentence(LockState state) =>
        state.Holders switch
        {
            [] when state.Closed is not null => Closed(state),
            [] => $"The lock '{state.Name}' was about to be granted to another waiter.",
            [var only] => $"The lock '{state.Name}' is held by '{only.Owner}'.",
            [var first, ..] => $"The lock '{state.Name}' is held by '{first.Owner}' and {state.Holders.Count - 1} more.",
        };
}

/// <summary>The same for several locks, of which at least one is not free.</summary>
internal sealed class LocksHeld : ProblemResult, IEndpointMetadataProvider
{
    internal LocksHeld(AcquireResult.Held held)
        : base(
            LockProblems.Held,
            Sentence(held.States) + LockHeld.DeadlockIn(held),
            MembersOf(held.States) with
            {
                Deadlock = held.Deadlock,
            }
        ) => RetryAfter = held.RetryAfter;

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(LockProblems.Held));

    private static LockHeldProblem MembersOf(IReadOnlyList<LockState> states) =>
        new()
        {
            Holders = [.. states.SelectMany(state => state.Holders.Select(holder => holder.ToReply() with { Name = state.Name }))],
            QueueLength = states.Sum(state => state.QueueLength),
        };

    private static string Sentence(IReadOnlyList<LockState> states)
    {
        if (states.FirstOrDefault(state => state.Holders.Count > 0) is { } held)
        {
            return $"The lock '{held.Name}' is held by '{held.Holders[0].Owner}'; {states.Count} of the locks {(states.Count == 1 ? "is" : "are")} not free.";
        }

        return states.FirstOrDefault(state => state.Closed is not null) is { } closed
            ? LockHeld.Closed(closed)
            : "The locks were about to be granted to another waiter.";
    }
}
