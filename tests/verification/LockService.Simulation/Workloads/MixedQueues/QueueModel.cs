using System.Collections.Immutable;

namespace LockService.Simulation.Workloads.MixedQueues;

/// <summary>
/// The sequential specification of a queue with transactions: what the guide promises if requests run one at a time. It is immutable, has
/// no clock, and shares no code with the service. Messages are identified by their unique bodies.
/// </summary>
/// <param name="MaxLength">The maximum number of messages.</param>
/// <param name="ForgetsKeys">True if a key lasts until its message is acknowledged; false if it lasts for the whole run.</param>
internal sealed record QueueModel(int MaxLength, bool ForgetsKeys)
{
    /// <summary>The messages in the order in which they were enqueued.</summary>
    internal ImmutableList<StoredMessage> Messages { get; private init; } = [];

    /// <summary>The body of the message that each deduplication key belongs to.</summary>
    private ImmutableDictionary<string, string> Keys { get; init; } = [];

    /// <summary>Applies the steps of a request in order, all or none.</summary>
    /// <returns>
    /// The next state, and for each enqueue the body of the message whose id the response has. Null if the queue is full or a lease has
    /// ended.
    /// </returns>
    internal (QueueModel Next, string[] Bodies)? Apply(IEnumerable<QueueStep> steps)
    {
        QueueModel? model = this;
        var bodies = new List<string>();
        foreach (QueueStep step in steps)
        {
            model = step is QueueStep.Enqueue message ? model.Enqueue(message, bodies) : model.Acknowledge((QueueStep.Ack)step);
            if (model is null)
            {
                return null;
            }
        }

        return (model, [.. bodies]);
    }

    /// <summary>Leases a message, which from now on blocks its group. Returns null if the message cannot be delivered.</summary>
    internal QueueModel? Lease(string body, string secret) =>
        CanDeliver(body) ? Change(body, message => message with { IsReady = false, Secret = secret, BlocksGroup = true }) : null;

    /// <summary>Ends a message's lease or delay, without an acknowledgement. The message is then ready, or delayed.</summary>
    /// <remarks>A leased message becomes a retry, unless its delivery does not count and it is ready at once.</remarks>
    internal QueueModel Return(string body, bool isReady, bool counts) =>
        Change(body, message =>
            message with
            {
                IsReady = isReady,
                Secret = null,
                IsRetry = message.IsRetry || (message.Secret is not null && (counts || !isReady)),
            }
        );

    /// <summary>Makes a message a dead letter, which frees its group and its capacity, but keeps its key.</summary>
    internal QueueModel Reject(string body) => Change(body, message => new StoredMessage(message.Sent, IsReady: false, IsDead: true));

    /// <summary>Whether a message is ready and no other message blocks its group.</summary>
    internal bool CanDeliver(string body) =>
        Find(body) is { IsReady: true } message
        && !Messages.Exists(other => other != message && other.BlocksGroup && other.IsInGroupOf(message));

    /// <summary>
    /// The messages that have precedence over a message: by a higher priority, or by the same priority and an earlier enqueue if neither
    /// message is a retry.
    /// </summary>
    internal IEnumerable<StoredMessage> Before(StoredMessage message) =>
        Messages
            .OrderByDescending(other => other.Sent.Priority)
            .TakeWhile(other => other != message)
            .Where(other => other.Sent.Priority > message.Sent.Priority || !(other.IsRetry || message.IsRetry));

    internal StoredMessage? Find(string body) => Messages.Find(message => message.Sent.Body == body);

    private QueueModel? Enqueue(QueueStep.Enqueue message, List<string> bodies)
    {
        if (message.Key is not null && Keys.TryGetValue(message.Key, out string? original))
        {
            bodies.Add(original);
            return this;
        }

        bodies.Add(message.Body);
        return Messages.Count(other => !other.IsDead) >= MaxLength
            ? null
            : this with
            {
                Messages = Messages.Add(new StoredMessage(message, IsReady: message.Delay == TimeSpan.Zero)),
                Keys = message.Key is null ? Keys : Keys.Add(message.Key, message.Body),
            };
    }

    private QueueModel? Acknowledge(QueueStep.Ack ack) =>
        Find(ack.Body) is { } message && message.Secret == ack.Secret
            ? this with
            {
                Messages = Messages.Remove(message),
                Keys = ForgetsKeys && message.Sent.Key is { } key ? Keys.Remove(key) : Keys,
            }
            : null;

    private QueueModel Change(string body, Func<StoredMessage, StoredMessage> change) =>
        this with
        {
            Messages = Messages.ConvertAll(message => message.Sent.Body == body ? change(message) : message),
        };
}

/// <summary>A message in a <see cref="QueueModel"/>.</summary>
/// <param name="Sent">The message as it was enqueued.</param>
/// <param name="IsReady">False while it is leased or delayed.</param>
/// <param name="Secret">Identifies its current lease; null if it is not leased.</param>
/// <param name="BlocksGroup">Whether it has ever been leased, unless it is dead.</param>
/// <param name="IsDead">Whether it is a dead letter.</param>
/// <param name="IsRetry">Whether it has lost its position, and alternates with the messages that have not.</param>
internal sealed record StoredMessage(
    QueueStep.Enqueue Sent,
    bool IsReady,
    string? Secret = null,
    bool BlocksGroup = false,
    bool IsDead = false,
    bool IsRetry = false
)
{
    internal bool IsInGroupOf(StoredMessage other) => Sent.Group is not null && Sent.Group == other.Sent.Group;
}

/// <summary>One step of an enqueue, an acknowledgement or a transaction.</summary>
internal abstract record QueueStep(string Body)
{
    internal sealed record Enqueue(string Body, int Priority, string? Group, string? Key, TimeSpan Delay) : QueueStep(Body);

    internal sealed record Ack(string Body, string LeaseId) : QueueStep(Body)
    {
        /// <summary>The part of the lease id that the service stores with the message.</summary>
        internal string Secret => SecretOf(LeaseId);
    }

    internal static string SecretOf(string leaseId) => leaseId.Split('-')[0];
}
