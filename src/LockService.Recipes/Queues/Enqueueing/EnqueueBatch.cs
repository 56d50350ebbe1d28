using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Enqueueing;

/// <summary>
/// One attempt at the enqueue requests that share a write. It decides, request by request, which messages are duplicates, whether the
/// others fit, and which numbers they get.
/// </summary>
/// <remarks>
/// The write checks everything that these decisions rest on. The tail's version covers the capacity and the deduplication keys, because
/// every write that stores a key also writes the tail. A key's own version would not suffice: it restarts when the key is deleted and used
/// again (the ABA problem). So the keys must be read after the tail, and must not be carried over to an attempt with another tail. An
/// acknowledgement does not write the tail, so a duplicate also checks that its original still exists.
/// </remarks>
/// <param name="tail">The queue's tail; null if the queue does not exist.</param>
/// <param name="capacity">How many more messages fit.</param>
/// <param name="storedKeys">The existing keys by path. Any other key is assumed to be new; if it is not, the write fails.</param>
/// <param name="now">The current time on the shared clock, in milliseconds.</param>
internal sealed class EnqueueBatch(
    QueueTree tree,
    VersionedTail? tail,
    long capacity,
    IReadOnlyDictionary<string, StoredDeduplicationKey> storedKeys,
    long now
)
{
    private readonly long[] _next = [.. (tail?.Record ?? new TailRecord()).Next];
    private readonly uint _nonce = MessageName.NewNonce();
    private readonly List<PendingEnqueue> _requests = [];
    private readonly List<EnqueuedMessage> _messages = [];

    /// <summary>The keys of the new messages, by path.</summary>
    private readonly Dictionary<string, (string Id, string? Account)> _keys = [];

    /// <summary>The messages that must still exist, because a duplicate was dropped in their favour.</summary>
    private readonly HashSet<MessageName> _originals = [];

    /// <summary>The messages that earlier operations of the same transaction have acknowledged.</summary>
    private readonly HashSet<MessageName> _acknowledged = [];

    internal QueueTree Tree => tree;

    /// <summary>The tail as it will be after the write. Set by <see cref="AddTo"/>.</summary>
    internal VersionedTail NewTail { get; private set; } = null!;

    /// <summary>The quota account that is charged for the znodes that the requests share: that of the first request.</summary>
    internal string? Account => _requests[0].Account;

    /// <summary>The new messages in order. Within a priority their numbers are consecutive.</summary>
    internal IReadOnlyList<EnqueuedMessage> Messages => _messages;

    /// <inheritdoc cref="QueueSettings.MaxLength"/>
    internal int MaxLength => (tail?.Record ?? new TailRecord()).Settings.MaxLength;

    /// <summary>The requests that have been added.</summary>
    internal IReadOnlyList<PendingEnqueue> Requests => _requests;

    /// <summary>Whether the write stores a deduplication key at this path.</summary>
    internal bool StoresKey(string path) => _keys.ContainsKey(path);

    /// <summary>Adds a request and sets its <see cref="PendingEnqueue.Results"/>.</summary>
    /// <returns>False if the queue is full, in which case nothing was added.</returns>
    internal bool TryAdd(PendingEnqueue request)
    {
        if (_messages.Count + CountNew(request) - _acknowledged.Count > capacity)
        {
            return false;
        }

        _requests.Add(request);
        var results = new EnqueueResult[request.Messages.Count];
        for (int i = 0; i < results.Length; i++)
        {
            results[i] = AssignNumber(request.Messages[i], request.Account);
        }

        request.Results = results;
        return true;
    }

    /// <summary>Records that the same transaction deletes a message, which frees its capacity and its key for later requests.</summary>
    internal void Acknowledge(MessageName message) => _acknowledged.Add(message);

    /// <summary>Adds the tail update, the messages, their deduplication keys and the idempotency records to a write.</summary>
    internal void AddTo(AtomicWrite write, QueueWriter writer)
    {
        TailRecord before = tail?.Record ?? new TailRecord();
        bool mayOvertake = tail is not null && _messages.Exists(message => message.Name.Priority > 0);
        TailRecord record = before with
        {
            Next = _next,
            HasTtl = before.HasTtl || _messages.Exists(message => message.Name.ExpiresAt != 0),
            PriorityVersion = unchecked(before.PriorityVersion + (mayOvertake ? 1 : 0)),
        };
        Invariant.Check(
            record.Enqueued - before.Enqueued == _messages.Count,
            "Numbers have no gaps; QueueLengthLimiter counts messages by them."
        );
        NewTail = VersionedTail.AfterWrite(Tree, tail, record);
        writer.AddTail(write, tail, NewTail);
        if (mayOvertake)
        {
            write.Touch(Tree.PriorityVersion);
        }

        // An original that this transaction acknowledges needs no check: the acknowledgement fails if the message is gone.
        foreach (MessageName original in _originals.Except(_acknowledged))
        {
            write.Check(Tree.Message(original), -1);
        }

        foreach (EnqueuedMessage message in _messages)
        {
            using AtomicWrite.ChargeScope charge = write.ChargeTo(message.Account, QuotaClass.Data);
            writer.AddCreation(write, Tree.Message(message.Name), message.Content.ToData());
            if (message.Delay > TimeSpan.Zero)
            {
                DeliveryRecord delivery = new DeliveryRecord { Account = message.Account }.Delayed(message.Delay, now);
                writer.AddCreation(write, Tree.Delivery(message.Name), delivery.ToBytes());
                writer.AddCreation(write, Tree.Node(QueueFolder.Delayed, message.Name));
            }
        }

        long windowEnd =
            record.Settings.Deduplicate == DeduplicationScope.UntilAcked
                ? 0
                : now + (long)record.Settings.DeduplicationWindow.TotalMilliseconds;
        foreach ((string path, (string id, string? account)) in _keys)
        {
            using AtomicWrite.ChargeScope charge = write.ChargeTo(account, QuotaClass.Data);
            byte[] data = Deduplication.DataOf(id, windowEnd);
            if (storedKeys.TryGetValue(path, out StoredDeduplicationKey? expired))
            {
                write.SetData(path, data, expired.Version);
            }
            else
            {
                writer.AddCreation(write, path, data);
            }
        }

        foreach (PendingEnqueue request in _requests)
        {
            request.Record?.AddTo(write, QueueOutcomeSerializer.OfEnqueue(request.Results));
        }
    }

    /// <summary>How many of a request's messages would be stored, because they are not duplicates.</summary>
    private int CountNew(PendingEnqueue request) =>
        request.Messages.Count(message => message.DeduplicationKey is null)
        + request.KeyPaths(tree).Distinct().Count(key => OriginalOf(key) is null);

    /// <summary>Assigns the next number to a message, unless it is a duplicate.</summary>
    private EnqueueResult AssignNumber(NewMessage message, string? account)
    {
        string? key = message.DeduplicationKey is { } text ? Deduplication.PathOf(Tree, text) : null;
        if (key is not null && OriginalOf(key) is { } originalId)
        {
            if (storedKeys.GetValueOrDefault(key)?.Original is { } original)
            {
                _originals.Add(original);
            }

            return new EnqueueResult(originalId, IsDuplicate: true);
        }

        long expiresAt = message.TimeToLive is { } ttl ? now + (long)ttl.TotalMilliseconds : 0;
        var name = new MessageName(
            message.Priority,
            _next[message.Priority],
            expiresAt,
            message.GroupId is { } group ? MessageName.GroupOf(group) : null
        )
        {
            Nonce = _nonce,
            Kilobytes = message.Body.Length / 1024,
        };
        _next[message.Priority]++;
        string id = DeliveryId.MessageId(Tree.Incarnation, name);
        var content = new MessageContent(message.Body, EnqueuedAtMs: 0, message.GroupId, message.Traceparent);
        _messages.Add(new EnqueuedMessage(name, content, message.Delay, account));
        if (key is not null)
        {
            _keys.Add(key, (id, account));
        }

        return new EnqueueResult(id, IsDuplicate: false);
    }

    /// <summary>The id of the message that a new message with this key would duplicate; null if there is none.</summary>
    private string? OriginalOf(string key)
    {
        if (_keys.TryGetValue(key, out (string Id, string?) added))
        {
            return added.Id;
        }

        StoredDeduplicationKey? stored = storedKeys.GetValueOrDefault(key);
        return stored?.Original is { } original && _acknowledged.Contains(original) ? null : stored?.OriginalId;
    }
}
