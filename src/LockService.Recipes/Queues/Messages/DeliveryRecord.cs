using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Store;

namespace LockService.Recipes.Queueing;

/// <summary>
/// The data of a delivery's node: what became of a message since it was first leased or delayed. It stays until the message goes, so that its
/// versions go on and no stale condition ever matches.
/// </summary>
internal sealed record DeliveryRecord
{
    /// <summary>Deliveries that are remembered.</summary>
    private const int MaxDeliveries = 5;

    /// <summary>
    /// Bytes of reasons and owners that are remembered: those of five deliveries in Latin letters. A hundred messages that are given back together have to fit
    /// into a transaction.
    /// </summary>
    private const int MaxTextBytes = 8 * 1024;

    /// <summary>What the message is.</summary>
    public DeliveryState State { get; init; }

    /// <summary>The secret part of the lease id; empty if it is not leased.</summary>
    public string Secret { get; init; } = "";

    /// <summary>The lease or the delay in milliseconds.</summary>
    public long LeaseMs { get; init; }

    /// <summary>How often the message was delivered.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>When the delay is over, in milliseconds of the <see cref="Store.SharedClock"/>.</summary>
    public long DueAt { get; init; }

    /// <summary>
    /// Whether the message is the one that its group waits for. The group's node exists as long as one is, so that no other message of the group can be leased.
    /// </summary>
    public bool LeadsGroup { get; init; }

    /// <summary>The id that the message had before it got its first other priority; null if it has that still. Its deduplication key knows that one.</summary>
    public string? FirstId { get; init; }

    /// <summary>The last deliveries, the present one included; null if there was none.</summary>
    public PastDelivery[]? Deliveries { get; init; }

    /// <summary>How much the reasons of failures add to the record.</summary>
    internal int ReasonBytes => Deliveries?.Sum(delivery => delivery.Reason?.Length ?? 0) ?? 0;

    /// <summary>The shelf with a mark of a message in that state; null for a leased one, which has none.</summary>
    internal static Shelf? MarkOf(DeliveryState state) =>
        state switch
        {
            DeliveryState.Leased => null,
            DeliveryState.Returned => Shelf.Returned,
            DeliveryState.Delayed => Shelf.Delayed,
            _ => Shelf.Dead,
        };

    /// <summary>What a message is whose delivery has this record; null for none.</summary>
    internal static MessageState StateOf(DeliveryRecord? delivery) =>
        delivery?.State switch
        {
            null or DeliveryState.Returned => MessageState.Ready,
            DeliveryState.Delayed => MessageState.Delayed,
            DeliveryState.Leased => MessageState.Leased,
            _ => MessageState.Dead,
        };

    /// <summary>The next lease of a message.</summary>
    /// <param name="before">Its delivery so far; null if there was none.</param>
    /// <param name="id">The lease.</param>
    /// <param name="lease">How long it lasts.</param>
    /// <param name="owner">Who gets the message, if that was said.</param>
    /// <param name="wallMs">The time by the wall clock.</param>
    internal static DeliveryRecord Leased(DeliveryRecord? before, DeliveryId id, TimeSpan lease, string? owner, long wallMs) =>
        new()
        {
            Secret = id.Secret,
            LeaseMs = (long)lease.TotalMilliseconds,
            DeliveryCount = (before?.DeliveryCount ?? 0) + 1,
            LeadsGroup = id.Message.Group is not null,
            FirstId = before?.FirstId,
            Deliveries = Keep([.. before?.Deliveries ?? [], new PastDelivery { AtMs = wallMs, Owner = owner }]),
        };

    /// <summary>What becomes of a leased message that was not acknowledged: it is ready again, at once or later, or after too many deliveries a dead letter.</summary>
    /// <param name="settings">The queue's settings.</param>
    /// <param name="how">Why the lease ended.</param>
    /// <param name="reason">What the consumer said about it.</param>
    /// <param name="delay">How long the message stays hidden; null for what the settings say.</param>
    /// <param name="now">The shared time.</param>
    internal DeliveryRecord Ended(QueueSettings settings, DeliveryEnd how, string? reason, TimeSpan? delay, long now)
    {
        bool isDead = settings.MaxDeliveries > 0 && DeliveryCount >= settings.MaxDeliveries;
        var ended = new DeliveryRecord
        {
            State = isDead ? DeliveryState.Dead : DeliveryState.Returned,
            DeliveryCount = DeliveryCount,
            FirstId = FirstId,
            LeadsGroup = LeadsGroup && !(isDead && settings.OnDeadLetter == DeadLetterEffect.Continue),
            // A lease of an earlier version of the service has none.
            Deliveries = Deliveries is [.. PastDelivery[] past, PastDelivery last]
                ? Keep([.. past, last with { Ended = how, Reason = reason }])
                : null,
        };
        return isDead ? ended : ended.Delayed(delay ?? settings.BackoffAfter(DeliveryCount), now);
    }

    /// <summary>The message as an operator wants it: ready, or delayed. A dead letter is delivered as often as a new message.</summary>
    internal DeliveryRecord Restarted(TimeSpan delay, long now) =>
        (
            this with
            {
                State = DeliveryState.Returned,
                Secret = "",
                LeaseMs = 0,
                DueAt = 0,
                DeliveryCount = State == DeliveryState.Dead ? 0 : DeliveryCount,
            }
        ).Delayed(delay, now);

    /// <summary>The same message, hidden for a while; unchanged if the while is nothing.</summary>
    internal DeliveryRecord Delayed(TimeSpan delay, long now) =>
        delay == TimeSpan.Zero
            ? this
            : this with
            {
                State = DeliveryState.Delayed,
                LeaseMs = (long)delay.TotalMilliseconds,
                DueAt = now + (long)delay.TotalMilliseconds,
            };

    /// <summary>The last deliveries, as many as are to be remembered, with their reasons and owners, as far as there is room for them: the latest first.</summary>
    private static PastDelivery[] Keep(PastDelivery[] deliveries)
    {
        PastDelivery[] kept = deliveries[Math.Max(0, deliveries.Length - MaxDeliveries)..];
        int room = MaxTextBytes;
        for (int i = kept.Length - 1; i >= 0; i--)
        {
            kept[i] = kept[i] with { Reason = Fitting(kept[i].Reason), Owner = Fitting(kept[i].Owner) };
        }

        return kept;

        string? Fitting(string? text) => (room -= JsonEncodedText.Encode(text ?? "").EncodedUtf8Bytes.Length) < 0 ? null : text;
    }

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, DeliveryRecordJson.Default.DeliveryRecord);

    /// <summary>Null if the data is not ours.</summary>
    internal static DeliveryRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, DeliveryRecordJson.Default.DeliveryRecord);

    /// <summary>Hides the secret from logs.</summary>
    public override string ToString() => $"delivery {DeliveryCount}, {State}";
}

/// <summary>What a message is that was leased or delayed once.</summary>
internal enum DeliveryState
{
    /// <summary>On lease.</summary>
    Leased,

    /// <summary>Ready again, at its old place.</summary>
    Returned,

    /// <summary>Not ready before its delay is over.</summary>
    Delayed,

    /// <summary>A dead letter: it was delivered too often.</summary>
    Dead,
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(DeliveryRecord))]
internal sealed partial class DeliveryRecordJson : JsonSerializerContext;
