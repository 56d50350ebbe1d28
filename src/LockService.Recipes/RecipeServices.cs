using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes;

/// <summary>What all recipes of an instance share: its sessions, and the ways to read, to change, to time and to remember.</summary>
internal record RecipeServices
{
    internal required CoordinationOptions Options { get; init; }

    internal required TimeProvider Clock { get; init; }

    internal required ILoggerFactory Logs { get; init; }

    internal required string InstanceId { get; init; }

    /// <summary>Cancelled when the instance shuts down: all waits end then.</summary>
    internal required CancellationToken Draining { get; init; }

    internal required SessionKeeper Sessions { get; init; }

    /// <summary>Reads that are repeated until their deadline.</summary>
    internal required StoreCalls Store { get; init; }

    /// <summary>Reads that share requests.</summary>
    internal required SharedReads Reads { get; init; }

    /// <summary>Changes.</summary>
    internal required GroupCommitters Lanes { get; init; }

    /// <summary>What each caller has stored.</summary>
    internal required StoreShares Shares { get; init; }

    internal required OtherLanes Others { get; init; }

    /// <summary>What must happen although its caller has left.</summary>
    internal required GuaranteedCalls Calls { get; init; }

    /// <summary>Requests under keys.</summary>
    internal required IdempotentRequests Keyed { get; init; }

    internal required LeaseObserver Leases { get; init; }

    /// <summary>Which instances are there to speak for their callers.</summary>
    internal required Presence Presence { get; init; }

    /// <summary>What the elected instance sweeps.</summary>
    internal required Sweeps Sweeps { get; init; }

    /// <summary>The time that all instances share.</summary>
    internal required SharedClock Time { get; init; }
}
