using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Enqueueing;

/// <summary>Puts messages into a queue together with changes of other resources. While it is under way it has the queue's line of callers for itself.</summary>
internal sealed class EnqueuePart(EnqueueLine line, KnownQueue queue, QueueServices services)
    : TransactionParticipant(QueueTree.New(services.Options.Root, queue.Name).Pointer)
{
    private readonly List<EnqueueCall> _wanted = [];
    private readonly List<EnqueueCall> _calls = [];
    private KnownTail? _tail;
    private KnownTail _after = null!;
    private EnqueueRound _round = null!;
    private long _room;

    internal override bool IsUsed => _calls.Count > 0;

    internal override ExclusiveTurn? Join() => line.Join();

    /// <summary>Notes messages that may be put into the queue.</summary>
    internal EnqueueCall Want(IReadOnlyList<NewMessage> messages)
    {
        var call = new EnqueueCall(messages, default, record: null);
        _wanted.Add(call);
        return call;
    }

    /// <summary>Puts messages into the queue that were wanted. Their ids are known when the unit is made.</summary>
    /// <returns>False if there is no room for them.</returns>
    internal bool TryEnqueue(EnqueueCall call)
    {
        _room -= call.NewMessages;
        _calls.Add(call);
        return _room >= 0;
    }

    /// <summary>So many messages leave the queue in the same change.</summary>
    internal void MakeRoom(int messages) => _room += messages;

    internal override async Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _calls.Clear();
        (_tail, _room) = await line.FindRoomAsync(_wanted.Sum(call => (long)call.NewMessages), deadline).ConfigureAwait(false);
    }

    internal override void AddTo(AtomicWrite unit)
    {
        _round = new EnqueueRound(_tail?.Tree ?? QueueTree.New(services.Options.Root, queue.Name), _tail, _calls, services.Time.Now);
        _after = _round.AddTo(unit, services.Writer);
    }

    internal override async Task RecoverAsync(AtomicWrite unit, CommitResult refusal, Deadline deadline)
    {
        string refused = unit.Operations[refusal.FailedIndex].Path;
        if (_round.KeyAt(refused) is { } user)
        {
            await line.FindDuplicateAsync(_round.Tree, refused, user.Call, user.Index, deadline).ConfigureAwait(false);
        }
        else
        {
            services.Writer.IsCorrected(unit, refusal);
        }
    }

    internal override void Conclude(CommitResult written) => line.TakeIn(_round, _after, written);
}
