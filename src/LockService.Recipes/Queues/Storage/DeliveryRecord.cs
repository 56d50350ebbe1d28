using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Store;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The data of a delivery znode: the state and history of a message that has been leased or delayed. The znode lives as long as the
/// message, so its version never restarts and a stale write cannot match it.
/// </summary>
internal sealed record DeliveryRecord : StoredRecord
{
    /// <summary>The number of deliveries kept in the history.</summary>
    private const int MaxDeliveries = 5;

    /// <summary>
    /// The limit on the bytes of reasons and owners in one message's history. It keeps the records small enough that a nack of 100 messages
    /// fits in one transaction.
    /// </summary>
    private const int MaxTextBytes = 8 * 1024;

    /// <summary>About the most bytes that a record has.</summary>
    internal const int ExpectedBytes = MaxTextBytes + 1024;

    /// <summary>The longest reason, in UTF-16 code units. It fits into <see cref="MaxTextBytes"/> even if every unit is escaped.</summary>
    private const int MaxReasonLength = 1_000;

    /// <summary>Appended to the secret of a revoked lease. The result is too long to be part of any lease id.</summary>
    private const string RevokedSuffix = "-revoked";

    /// <summary>The message's state.</summary>
    public DeliveryState State { get; init; }

    /// <summary>The secret part of the lease id; empty if it is not leased.</summary>
    [JsonRequired]
    public string Secret { get; init; } = "";

    /// <summary>The duration of the lease or the delay, in milliseconds.</summary>
    public long LeaseMs { get; init; }

    /// <summary>How often the message was delivered, not counting releases. It can repeat; only the secret identifies a delivery.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>When the delay elapses, in milliseconds of the <see cref="Store.Instances.SharedClock"/>.</summary>
    public long DueAt { get; init; }

    /// <summary>
    /// When the message first became due or was last redriven, in Unix milliseconds; 0 if it has been due since it was enqueued. Only for
    /// monitoring.
    /// </summary>
    public long DueSinceMs { get; init; }

    /// <summary>
    /// The end of the latest delay that a release or an operator asked for, in Unix milliseconds; 0 if there was none. Only for monitoring:
    /// the message is not work before that time, unlike a failed message that waits for its retry.
    /// </summary>
    public long PostponedUntilMs { get; init; }

    /// <summary>
    /// Whether this message blocks the other messages of its group from being leased. A message starts to block its group when it is
    /// leased, and still blocks it while it waits for a redelivery. The group's znode (<see cref="QueueTree.Group"/>) exists exactly while
    /// this is true.
    /// </summary>
    public bool BlocksGroup { get; init; }

    /// <summary>
    /// Whether the message has lost its queue position, because a delivery failed or was followed by a delay. Retries alternate with the
    /// other messages. A dead letter is not a retry, so a redrive restores its position.
    /// </summary>
    public bool IsRetry { get; init; }

    /// <summary>
    /// The message's id before its first priority change, which is the id that its deduplication key stores; null if it never changed.
    /// </summary>
    public string? FirstId { get; init; }

    /// <summary>The latest deliveries, including the current one; null if there was none.</summary>
    public PastDelivery[]? Deliveries { get; init; }

    /// <summary>
    /// The quota account that is charged for storing this record and the message's marker znode (see <see cref="MarkerFolder"/>): the
    /// account of the last consumer, or of the client that delayed the message.
    /// </summary>
    public string? Account { get; init; }

    /// <summary>
    /// The folder of the message's marker, an empty znode that shows the state in a listing. Every state has one, so that a nack or an
    /// expiry, which no quota may reject, never adds a znode.
    /// </summary>
    internal QueueFolder MarkerFolder =>
        State switch
        {
            DeliveryState.Leased => QueueFolder.Leased,
            DeliveryState.Returned => IsRetry ? QueueFolder.Retryable : QueueFolder.Returned,
            DeliveryState.Delayed => Deliveries is null ? QueueFolder.Delayed : QueueFolder.Retrying,
            _ => QueueFolder.Dead,
        };

    /// <summary>Whether the message is leased, but an operator has revoked the lease.</summary>
    internal bool IsRevoked => Secret.EndsWith(RevokedSuffix, StringComparison.Ordinal);

    /// <summary>The secret with which the current lease was granted, even if it has been revoked.</summary>
    internal string GrantedSecret => IsRevoked ? Secret[..^RevokedSuffix.Length] : Secret;

    /// <summary>The state of a message with this delivery record. A message without a record is ready.</summary>
    internal static MessageState StateOf(DeliveryRecord? delivery) =>
        delivery?.State switch
        {
            null or DeliveryState.Returned => MessageState.Ready,
            DeliveryState.Delayed => MessageState.Delayed,
            DeliveryState.Leased => MessageState.Leased,
            _ => MessageState.Dead,
        };

    /// <summary>Creates the record for a message's next lease.</summary>
    /// <param name="before">The previous record; null if there is none.</param>
    /// <param name="owner">The consumer's name; null for none.</param>
    /// <param name="wallMs">The wall clock time in Unix milliseconds.</param>
    internal static DeliveryRecord Leased(DeliveryRecord? before, DeliveryId id, TimeSpan lease, string? owner, long wallMs) =>
        new()
        {
            Secret = id.Secret,
            LeaseMs = (long)lease.TotalMilliseconds,
            DeliveryCount = (before?.DeliveryCount ?? 0) + 1,
            BlocksGroup = id.Message.Group is not null,
            IsRetry = before is { IsRetry: true },
            FirstId = before?.FirstId,
            DueSinceMs = before?.DueSinceMs ?? 0,
            PostponedUntilMs = before?.PostponedUntilMs ?? 0,
            UnknownFields = before?.UnknownFields,
            Deliveries = Keep([.. before?.Deliveries ?? [], new PastDelivery { AtMs = wallMs, Owner = owner }]),
        };

    /// <summary>
    /// Returns the record after a lease ends without an acknowledgement: ready, delayed or dead.
    /// </summary>
    /// <param name="how">Why the lease ended.</param>
    /// <param name="reason">The reason that the consumer gave; null for none.</param>
    /// <param name="delay">How long the message stays hidden; null for the queue's backoff, or for no delay after a release.</param>
    /// <param name="now">The current time on the shared clock, in milliseconds.</param>
    internal DeliveryRecord Ended(QueueSettings settings, DeliveryEnd how, string? reason, TimeSpan? delay, long now)
    {
        if (how == DeliveryEnd.Released && IsOverdue(settings, now))
        {
            // A handler cannot tell this cancellation from a shutdown. If its release did not count, it could hang again for ever.
            how = DeliveryEnd.Failed;
        }

        bool isReleased = how == DeliveryEnd.Released;
        bool isLast = settings.MaxDeliveries > 0 && DeliveryCount >= settings.MaxDeliveries;
        bool isDead = how == DeliveryEnd.Rejected || (isLast && !isReleased);
        var ended = new DeliveryRecord
        {
            State = isDead ? DeliveryState.Dead : DeliveryState.Returned,
            DeliveryCount = isReleased ? DeliveryCount - 1 : DeliveryCount,
            FirstId = FirstId,
            DueSinceMs = DueSinceMs,
            PostponedUntilMs = PostponedUntilMs,
            Account = Account,
            UnknownFields = UnknownFields,
            BlocksGroup = BlocksGroup && !(isDead && settings.OnDeadLetter == DeadLetterEffect.Continue),
            IsRetry = !isDead && (IsRetry || !isReleased || delay > TimeSpan.Zero),
            // Record the outcome in the last entry of the history, if there is one.
            Deliveries = Deliveries is [.. PastDelivery[] past, PastDelivery last]
                ? Keep([.. past, last with { Ended = how, Reason = Shorten(Explain(settings, how, reason, now)) }])
                : null,
        };
        if (delay is null && !isReleased)
        {
            delay = settings.BackoffAfter(DeliveryCount);
        }

        return isDead ? ended : ended.Delayed(delay.GetValueOrDefault(), now);
    }

    /// <summary>
    /// Returns the record with a secret that no consumer has. The message stays leased until its lease expires, because the consumer may
    /// work until then, and the next message of its group must not overlap it.
    /// </summary>
    internal DeliveryRecord Revoked() => this with { Secret = GrantedSecret + RevokedSuffix };

    /// <summary>Whether the queue limits the time of a delivery, but the current delivery has no start to count from.</summary>
    internal bool LacksStartOfHold(QueueSettings settings) => settings.MaxHold > TimeSpan.Zero && Deliveries is [.., { HeldSince: 0 }];

    /// <summary>Returns the record with <paramref name="now"/>, on the shared clock, as the start of its hold, if it lacks one.</summary>
    internal DeliveryRecord WithStartOfHold(QueueSettings settings, long now) =>
        LacksStartOfHold(settings) ? this with { Deliveries = [.. Deliveries![..^1], Deliveries[^1] with { HeldSince = now }] } : this;

    /// <summary>Whether the current delivery has reached <see cref="QueueSettings.MaxHold"/> at a time on the shared clock.</summary>
    internal bool IsOverdue(QueueSettings settings, long now) =>
        settings.MaxHold > TimeSpan.Zero
        && Deliveries is [.., { HeldSince: > 0 } current]
        && now - current.HeldSince >= settings.MaxHold.TotalMilliseconds;

    /// <summary>Returns the record made ready, or delayed if the delay is positive. A dead letter's delivery count is reset.</summary>
    internal DeliveryRecord Restarted(TimeSpan delay, long now, long wallMs) =>
        (
            this with
            {
                State = DeliveryState.Returned,
                Secret = "",
                LeaseMs = 0,
                DueAt = 0,
                DueSinceMs = MarkerFolder is QueueFolder.Delayed or QueueFolder.Dead ? wallMs + (long)delay.TotalMilliseconds : DueSinceMs,
                DeliveryCount = State == DeliveryState.Dead ? 0 : DeliveryCount,
            }
        )
            .Postponed(delay, wallMs)
            .Delayed(delay, now);

    /// <summary>Returns the record with <see cref="PostponedUntilMs"/> set. A delay of zero only cuts a current postponement short.</summary>
    internal DeliveryRecord Postponed(TimeSpan delay, long wallMs) =>
        this with
        {
            PostponedUntilMs = delay > TimeSpan.Zero ? wallMs + (long)delay.TotalMilliseconds : Math.Min(PostponedUntilMs, wallMs),
        };

    /// <summary>Returns the record in the delayed state, or unchanged if the delay is zero.</summary>
    internal DeliveryRecord Delayed(TimeSpan delay, long now) =>
        delay == TimeSpan.Zero
            ? this
            : this with
            {
                State = DeliveryState.Delayed,
                LeaseMs = (long)delay.TotalMilliseconds,
                DueAt = now + (long)delay.TotalMilliseconds,
            };

    /// <summary>Adds the service's reason for the failure of the current delivery, if there is one, to the consumer's.</summary>
    private string? Explain(QueueSettings settings, DeliveryEnd how, string? reason, long now)
    {
        if (IsRevoked)
        {
            return "Revoked by an operator.";
        }

        if (how is not (DeliveryEnd.Expired or DeliveryEnd.Failed) || !IsOverdue(settings, now))
        {
            return reason;
        }

        string overdue = $"Ran out of time: not acknowledged within the queue's maxHoldMs of {(long)settings.MaxHold.TotalMilliseconds}.";
        return reason is null ? overdue : $"{overdue} {reason}";
    }

    /// <summary>Removes the middle of a long reason, because a stack trace names its error first in Java but last in Python.</summary>
    private static string? Shorten(string? reason)
    {
        if (reason is not { Length: > MaxReasonLength })
        {
            return reason;
        }

        return $"{reason[..Boundary((MaxReasonLength / 2) - 2)]}…{reason[Boundary(reason.Length - (MaxReasonLength / 2))..]}";

        int Boundary(int index) => char.IsLowSurrogate(reason[index]) ? index + 1 : index;
    }

    /// <summary>Trims the history to its maximum length, and drops the oldest reasons and owners that exceed the size limit.</summary>
    private static PastDelivery[] Keep(PastDelivery[] deliveries)
    {
        PastDelivery[] kept = deliveries[Math.Max(0, deliveries.Length - MaxDeliveries)..];
        int capacity = MaxTextBytes;
        for (int i = kept.Length - 1; i >= 0; i--)
        {
            string? reason = Fitting(kept[i].Reason);
            string? owner = Fitting(kept[i].Owner);
            kept[i] = kept[i] with { Reason = reason, Owner = owner };
        }

        return kept;

        string? Fitting(string? text)
        {
            capacity -= JsonEncodedText.Encode(text ?? "").EncodedUtf8Bytes.Length;
            return capacity < 0 ? null : text;
        }
    }

    /// <summary>Returns about the most that <see cref="ToBytes"/> can need. JSON escapes a character in up to six bytes.</summary>
    internal int EstimateBytes() =>
        Math.Min(ExpectedBytes, 128 + (Deliveries ?? []).Sum(past => 64 + (6 * ((past.Owner?.Length ?? 0) + (past.Reason?.Length ?? 0)))));

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, DeliveryRecordJson.Default.DeliveryRecord);

    /// <summary>Parses a delivery znode's data; null if it is invalid.</summary>
    internal static DeliveryRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, DeliveryRecordJson.Default.DeliveryRecord);

    /// <summary>Returns the delivery count and state only, so that the lease's secret never appears in logs.</summary>
    public override string ToString() => $"delivery {DeliveryCount}, {State}";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(DeliveryRecord))]
internal sealed partial class DeliveryRecordJson : JsonSerializerContext;
