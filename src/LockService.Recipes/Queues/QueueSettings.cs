using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Queues.Storage;
using LockService.Store;

namespace LockService.Recipes.Queues;

/// <summary>A queue's settings.</summary>
public sealed record QueueSettings : StoredRecord
{
    private const int MaxDeliveriesCeiling = 1_000;

    private static readonly TimeSpan s_maxDeduplicationWindow = TimeSpan.FromHours(1);

    /// <summary>The settings with which a queue is created.</summary>
    public static QueueSettings OfNewQueue { get; } = new() { OnDeadLetter = DeadLetterEffect.Stop };

    /// <summary>
    /// The maximum number of messages, including leased and delayed ones but not dead letters. Default 100,000, range 1 to 1,000,000.
    /// </summary>
    [JsonRequired]
    public int MaxLength { get; init; } = 100_000;

    /// <summary>
    /// The number of deliveries after which an unacknowledged message becomes a dead letter; 0 for no limit. Default 16, range 0 to 1,000.
    /// </summary>
    [JsonRequired]
    public int MaxDeliveries { get; init; } = 16;

    /// <summary>
    /// The longest delay after a message's first failed or expired delivery. It doubles with each further one. Default 1 s, range 0 to 7 days.
    /// </summary>
    [JsonRequired]
    public TimeSpan Backoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest time that <see cref="Backoff"/> grows to. Default 5 min, at most 7 days.</summary>
    [JsonRequired]
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether a dead letter blocks its message group. A new queue has the value of <see cref="OfNewQueue"/>.</summary>
    /// <remarks>
    /// <see cref="DeadLetterEffect.Continue"/> is stored by omitting the field. That must not change, because existing queues are stored
    /// that way, and because instances of different releases must compute the same <see cref="Version"/> from these bytes.
    /// </remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DeadLetterEffect OnDeadLetter { get; init; }

    /// <summary>How long a deduplication key rejects duplicates. Default: for the <see cref="DeduplicationWindow"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DeduplicationScope Deduplicate { get; init; }

    /// <summary>
    /// How long a deduplication key is remembered. Default 5 min, range 1 s to 1 h. Each key occupies a znode for that time.
    /// </summary>
    [JsonRequired]
    public TimeSpan DeduplicationWindow { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The age of a delivery from which its lease cannot be extended. Default zero for no limit, at most 7 days.</summary>
    /// <remarks>
    /// A new setting must come last. An instance that does not know it writes it after the others, and must compute the same
    /// <see cref="Version"/>.
    /// </remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan MaxHold { get; init; }

    /// <summary>A hash of the settings, which serves as their entity tag. Equal settings have the same version.</summary>
    internal long Version =>
        BinaryPrimitives.ReadInt64BigEndian(
            SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(this, TailRecordJson.Default.QueueSettings))
        ) & long.MaxValue;

    /// <summary>
    /// The backoff after the given number of failed deliveries. Jitter shortens it by up to half, so that messages that failed together do
    /// not return together.
    /// </summary>
    internal TimeSpan BackoffAfter(int deliveries)
    {
        // Cap the exponent. Otherwise the factor could overflow to infinity, and zero times infinity is NaN.
        double pause = Backoff.TotalMilliseconds * Math.Pow(2, Math.Clamp(deliveries - 1, 0, 64));
        double jitter = 1 - (RandomSource.NextDouble() / 2);
        return TimeSpan.FromMilliseconds(Math.Ceiling(jitter * Math.Min(pause, MaxBackoff.TotalMilliseconds)));
    }

    internal void ThrowIfInvalid()
    {
        if (
            MaxLength is < 1 or > 1_000_000
            || MaxDeliveries is < 0 or > MaxDeliveriesCeiling
            || Backoff < TimeSpan.Zero
            || Backoff > NewMessage.MaxDelay
            || MaxBackoff < TimeSpan.Zero
            || MaxBackoff > NewMessage.MaxDelay
            || !Enum.IsDefined(OnDeadLetter)
            || !Enum.IsDefined(Deduplicate)
            || DeduplicationWindow < TimeSpan.FromSeconds(1)
            || DeduplicationWindow > s_maxDeduplicationWindow
            || MaxHold < TimeSpan.Zero
            || MaxHold > NewMessage.MaxDelay
        )
        {
            throw new ArgumentOutOfRangeException(nameof(MaxLength), this, "A queue setting is out of range.");
        }
    }
}
