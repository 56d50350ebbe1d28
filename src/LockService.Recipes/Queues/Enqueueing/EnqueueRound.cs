using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Queueing.Enqueueing;

/// <summary>Calls that are to be carried out in one unit, with the numbers that their messages get if the tail is still the one known.</summary>
internal sealed class EnqueueRound
{
    private readonly IReadOnlyList<EnqueueCall> _calls;
    private readonly KnownTail? _tail;
    private readonly TailRecord _after;
    private readonly long[] _next;
    private readonly long _now;
    private readonly Dictionary<string, (EnqueueCall Call, int Index, string Id)> _keys = [];
    private readonly List<EnqueuedMessage> _messages = [];

    /// <param name="tree">The queue.</param>
    /// <param name="tail">Its tail; null if the queue does not exist.</param>
    /// <param name="calls">The calls in the order of their arrival.</param>
    /// <param name="now">The shared time.</param>
    internal EnqueueRound(QueueTree tree, KnownTail? tail, IReadOnlyList<EnqueueCall> calls, long now)
    {
        (Tree, _tail, _calls, _now) = (tree, tail, calls, now);
        TailRecord before = tail?.Record ?? new TailRecord();
        _next = [.. before.Next];
        foreach (EnqueueCall call in calls)
        {
            call.Ids = [.. call.Messages.Select((message, i) => Number(call, i, message))];
        }

        _after = before with { Next = _next };
    }

    internal QueueTree Tree { get; }

    /// <summary>The messages in their order; those of one priority have numbers without gaps.</summary>
    internal IReadOnlyList<EnqueuedMessage> Messages => _messages;

    /// <summary>Which message has the deduplication key whose node is at a path; null if none of them has.</summary>
    internal (EnqueueCall Call, int Index)? KeyAt(string path) =>
        _keys.TryGetValue(path, out (EnqueueCall Call, int Index, string) user) ? (user.Call, user.Index) : null;

    /// <summary>Adds to a unit what carries out the calls.</summary>
    /// <returns>The tail after that.</returns>
    internal KnownTail AddTo(AtomicWrite unit, QueueWriter writer)
    {
        KnownTail after = writer.AddTail(unit, Tree, _tail, _after);
        foreach (EnqueuedMessage message in _messages)
        {
            writer.AddCreation(unit, Tree.Message(message.Name), MessageContent.ToData(message.Body, message.GroupId));
            if (message.Delay > TimeSpan.Zero)
            {
                writer.AddCreation(unit, Tree.Delivery(message.Name), new DeliveryRecord().Delayed(message.Delay, _now).ToBytes());
                writer.AddCreation(unit, Tree.Node(Shelf.Delayed, message.Name));
            }
        }

        long windowEnd =
            _after.Settings.Deduplicate == DeduplicationScope.UntilAcked
                ? 0
                : _now + (long)_after.Settings.DeduplicationWindow.TotalMilliseconds;
        foreach ((string path, (EnqueueCall call, int index, string id)) in _keys)
        {
            byte[] data = Deduplication.DataOf(id, windowEnd);
            if (call.Outdated.TryGetValue(index, out int version))
            {
                unit.SetData(path, data, version);
            }
            else
            {
                writer.AddCreation(unit, path, data);
            }
        }

        foreach (EnqueueCall call in _calls)
        {
            call.Record?.AddTo(unit, QueueOutcome.Of(call.Ids));
        }

        return after;
    }

    /// <summary>Gives a message its number, unless it repeats an earlier one.</summary>
    /// <returns>The message's id, or that of the earlier one.</returns>
    private string Number(EnqueueCall call, int index, NewMessage message)
    {
        string? key = message.DeduplicationKey is { } text ? Deduplication.PathOf(Tree, text) : null;
        if (call.Duplicates.TryGetValue(index, out string? earlier))
        {
            return earlier;
        }

        if (key is not null && _keys.TryGetValue(key, out (EnqueueCall, int, string Id) user))
        {
            return user.Id;
        }

        long expiresAt = message.TimeToLive is { } life ? _now + (long)life.TotalMilliseconds : 0;
        var name = new MessageName(
            message.Priority,
            _next[message.Priority]++,
            expiresAt,
            message.GroupId is { } group ? MessageName.GroupOf(group) : null
        );
        string id = DeliveryId.MessageId(Tree.Life, name);
        _messages.Add(new EnqueuedMessage(name, message.Body, message.GroupId, message.Delay, call.Account));
        if (key is not null)
        {
            _keys.Add(key, (call, index, id));
        }

        return id;
    }
}
