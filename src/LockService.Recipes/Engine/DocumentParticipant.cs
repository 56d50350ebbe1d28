using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Engine;

/// <summary>A document that is changed, or only looked at, together with other resources.</summary>
internal sealed class DocumentParticipant<T, TOutcome>(
    DocumentKind<T, TOutcome> kind,
    string path,
    RecipeServices services,
    Func<DocumentWriter<T, TOutcome>> findLine
) : TransactionParticipant(path)
{
    private DocumentWriter<T, TOutcome> _line = null!;
    private DocumentNode<T> _read;
    private T _written = default!;
    private bool _isChanged;
    private bool _isUsed;
    private long? _sentAt;

    /// <summary>The document as the next change finds it.</summary>
    internal DocumentNode<T> Present { get; private set; }

    internal override IReadOnlyList<string> Nodes { get; } = kind.NodesOf(path);

    internal override bool IsUsed => _isUsed;

    internal override ExclusiveTurn? Join()
    {
        _line = findLine();
        return _line.Join();
    }

    /// <summary>Applies a change to what those before it left. Nothing is written yet.</summary>
    /// <returns>Whether it changes the document, and what it tells.</returns>
    internal Applied<T, TOutcome> Apply(Func<DocumentNode<T>, Applied<T, TOutcome>> change)
    {
        Applied<T, TOutcome> applied = change(Look());
        if (applied.IsEffective)
        {
            (_isChanged, Present) = (true, Present with { Content = applied.Content, Zxid = null });
        }

        return applied;
    }

    /// <summary>The document as the next change finds it. The change as a whole happens only if it was so at that moment.</summary>
    internal DocumentNode<T> Look()
    {
        _isUsed = true;
        return Present;
    }

    internal override bool TryTakeInKnown()
    {
        if (_line.TakeKnown() is not { } known)
        {
            return false;
        }

        TakeIn(known);
        return true;
    }

    internal override Task GiveWayAsync() => _line.GiveWayAsync().AsTask();

    internal override void AddTurnNotice(AtomicWrite unit, TimeSpan pause) => kind.Dependents?.AddTurnNotice(unit, Resource, pause);

    internal override Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        if (_sentAt is not null)
        {
            _line.Turns.WasRefused();
        }

        // The line goes on with it if nothing comes of this change.
        TakeIn(kind.Parse(nodes));
        _line.Know(_read);
        return Task.CompletedTask;
    }

    internal override void AddTo(AtomicWrite unit)
    {
        _sentAt = services.Clock.GetTimestamp();
        if (_isChanged && (_read.Version is not null || kind.HasNode(Present.Content)))
        {
            _written = kind.Dependents is { } dependents ? dependents.Seal(Present.Content) : Present.Content;
            kind.AddChangeTo(unit, Resource, _read, _written);
            unit.GrowsBy += _written is null || kind.Dependents is not null ? 0 : GrowthTo(kind.Write(_written).Length);
        }
        else if (_read.Version is not null)
        {
            _written = _read.Content;
            _read.AddCheckTo(unit, Resource);
            if (_written is not null)
            {
                // It may have been removed and made again, up to the same version.
                kind.Dependents?.AddTo(unit, Resource, _written, _written);
            }
        }
        else
        {
            // Nothing can be checked that does not exist. That a node can be created proves that there is none.
            unit.Create(Resource, default, CreateMode.Persistent).Delete(Resource, -1);
        }
    }

    internal override void Conclude(CommitResult written)
    {
        _line.Turns.Wrote(_sentAt!.Value);
        _line.Know(_isChanged ? kind.After(_read, _written, written) : _read);
        ConcludeLate(written);
    }

    /// <summary>Callers of this instance get no notice of what it grants them: they hear of it here, or never.</summary>
    internal override void ConcludeLate(CommitResult written)
    {
        if (_isChanged)
        {
            kind.Dependents?.Conclude(Resource, _read.Content, _written, written);
        }
    }

    internal override Task RecoverAsync(AtomicWrite unit, CommitResult refusal, Deadline deadline)
    {
        string failed = unit.Operations[refusal.FailedIndex].Path;
        return kind.Dependents is { } dependents && failed != Resource
            ? dependents.LearnAsync(Resource, unit, refusal, _written, deadline)
            : services.Store.ReadAsync((client, token) => kind.EnsureParentAsync(client, Resource, token), deadline);
    }

    /// <summary>By how much a large content is larger than the one before: the node may take the place of another one, such as that of a lease.</summary>
    private int GrowthTo(int bytes) =>
        bytes < ShareSample.LargeBytes ? 0 : Math.Max(0, bytes - (_read.Content is null ? 0 : kind.Write(_read.Content).Length));

    private void TakeIn(DocumentNode<T> document)
    {
        _read = Present = document;
        if (kind.Dependents is { } dependents)
        {
            Present = document with { Content = dependents.Refresh(document.Content) };
        }

        _isChanged = _isUsed = false;
    }
}
