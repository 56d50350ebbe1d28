using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Queueing;

namespace LockService.Recipes;

/// <summary>A queue's settings.</summary>
public sealed record QueueSettings
{
    private const int MostDeliveries = 1_000;

    private static readonly TimeSpan s_longestWindow = TimeSpan.FromHours(1);

    /// <summary>The most messages, those that are leased or delayed included, dead letters not. Default 100,000, range 1 to 1,000,000.</summary>
    public int MaxLength { get; init; } = 100_000;

    /// <summary>
    /// How often a message is delivered before it becomes a dead letter. Default 16, range 0 to 1,000; 0 for as often as it takes. Low: a crashed consumer
    /// costs messages. High: a message that no consumer can process keeps consumers busy for long.
    /// </summary>
    public int MaxDeliveries { get; init; } = 16;

    /// <summary>
    /// How long a message stays hidden after its first delivery has failed, doubled after each further one. Default 0, at most 7 days. Short: what
    /// a message waits for may not be back before it is a dead letter. Long: it is processed late.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan Backoff { get; init; }

    /// <summary>The longest time that <see cref="Backoff"/> grows to. Default 5 min, at most 7 days.</summary>
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>What a dead letter means for its group. Default: the group goes on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DeadLetterEffect OnDeadLetter { get; init; }

    /// <summary>For how long a deduplication key keeps other messages out. Default: for the <see cref="DeduplicationWindow"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DeduplicationScope Deduplicate { get; init; }

    /// <summary>
    /// How long a deduplication key is remembered. Default 5 min, range 1 s to 1 h. Short: a late repetition is enqueued again. Long: every
    /// key costs some 200 bytes of ZooKeeper's memory for that time.
    /// </summary>
    public TimeSpan DeduplicationWindow { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Tells these settings from all others: whoever has seen them knows what they change, also if there were others meanwhile.</summary>
    internal long Version =>
        BinaryPrimitives.ReadInt64BigEndian(
            SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(this, TailRecordJson.Default.QueueSettings))
        ) & long.MaxValue;

    /// <summary>How long a message stays hidden after so many deliveries.</summary>
    internal TimeSpan BackoffAfter(int deliveries)
    {
        // After a thousand deliveries it would be infinite, and no pause at all not a number.
        double pause = Backoff.TotalMilliseconds * Math.Pow(2, Math.Clamp(deliveries - 1, 0, 64));
        return pause < MaxBackoff.TotalMilliseconds ? TimeSpan.FromMilliseconds(pause) : MaxBackoff;
    }

    internal void ThrowIfInvalid()
    {
        if (
            MaxLength is < 1 or > 1_000_000
            || MaxDeliveries is < 0 or > MostDeliveries
            || Backoff < TimeSpan.Zero
            || Backoff > NewMessage.LongestDelay
            || MaxBackoff < TimeSpan.Zero
            || MaxBackoff > NewMessage.LongestDelay
            || !Enum.IsDefined(OnDeadLetter)
            || !Enum.IsDefined(Deduplicate)
            || DeduplicationWindow < TimeSpan.FromSeconds(1)
            || DeduplicationWindow > s_longestWindow
        )
        {
            throw new ArgumentOutOfRangeException(nameof(MaxLength), this, "A setting is out of its range.");
        }
    }
}

/// <summary>What a dead letter means for its group.</summary>
public enum DeadLetterEffect
{
    /// <summary>The next message of the group is delivered.</summary>
    Continue,

    /// <summary>No message of the group is delivered until the dead letter is put back or removed.</summary>
    Stop,
}

/// <summary>For how long a deduplication key keeps other messages out.</summary>
public enum DeduplicationScope
{
    /// <summary>For a time that begins with the message.</summary>
    Window,

    /// <summary>As long as the message is in the queue, dead letters included.</summary>
    UntilAcked,
}
