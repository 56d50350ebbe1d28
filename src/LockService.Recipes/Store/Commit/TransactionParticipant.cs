using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>What a <see cref="MultiDocumentTransaction"/> does to one resource, or only looks at there.</summary>
/// <param name="resource">The resource's path. Parts take their turns in the order of these, so that no two changes wait for each other.</param>
internal abstract class TransactionParticipant(string resource)
{
    internal string Resource => resource;

    /// <summary>The nodes that are read at one moment, together with those of all other parts. Default: none.</summary>
    internal virtual IReadOnlyList<string> Nodes => [];

    /// <summary>Whether it takes part in what is decided now; if not, it adds nothing. Default: it does.</summary>
    internal virtual bool IsUsed => true;

    /// <summary>Joins the line in which the resource's other changes of this instance stand; null if there is none.</summary>
    internal virtual ExclusiveTurn? Join() => null;

    /// <summary>Takes in the state that this instance's last write left, so that its nodes need not be read.</summary>
    /// <returns>False if that is not known, or not for certain any more. Default: never known.</returns>
    internal virtual bool TryTakeInKnown() => false;

    /// <summary>Lets other instances have their turn before a write that is built on what this one knows. Default: there is none to give way to.</summary>
    internal virtual Task GiveWayAsync() => Task.CompletedTask;

    /// <summary>Adds what asks other instances for a pause. Zero tells them that this one has had its turn. Default: they cannot be asked.</summary>
    internal virtual void AddTurnNotice(AtomicWrite unit, TimeSpan pause) { }

    /// <summary>Takes in the nodes, null for each that does not exist, and forgets what was decided on an earlier state.</summary>
    /// <exception cref="WrongKindException">Something else is kept there.</exception>
    internal virtual Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline) => Task.CompletedTask;

    /// <summary>Adds its operations, or the condition that what was looked at is still so.</summary>
    internal abstract void AddTo(AtomicWrite unit);

    /// <summary>A node was missing, or there already: makes what must be there.</summary>
    internal virtual Task RecoverAsync(AtomicWrite unit, CommitResult refusal, Deadline deadline) => Task.CompletedTask;

    /// <summary>The change has happened.</summary>
    internal virtual void Conclude(CommitResult written) { }

    /// <summary>It has happened after its caller was told that nobody knows. The turn in the line is over by then.</summary>
    internal virtual void ConcludeLate(CommitResult written) { }
}
