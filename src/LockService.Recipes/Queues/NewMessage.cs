using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues;

/// <summary>A message to enqueue.</summary>
/// <param name="Body">UTF-8 JSON, at most 256 KiB.</param>
public sealed record NewMessage(ReadOnlyMemory<byte> Body)
{
    private const int MaxMessages = 100;
    private const int MaxBodyBytes = 256 * 1024;
    private const int MaxBytes = 900 * 1024;
    private const int MaxKeyLength = 128;

    private static readonly TimeSpan s_maxTimeToLive = TimeSpan.FromDays(14);

    /// <summary>The priority, 0 to 9. Higher priorities are delivered first. Default 0.</summary>
    public int Priority { get; init; }

    /// <summary>How long the message is hidden before its first delivery. Default zero, at most 7 days.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>
    /// The time after which the message is deleted, unless it is leased at that moment. Range 1 ms to 14 days; null for no limit.
    /// </summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>
    /// If a message with the same key was enqueued within the queue's deduplication window, this message is dropped and the earlier id is
    /// returned. At most 128 characters; null for none.
    /// </summary>
    public string? DeduplicationKey { get; init; }

    /// <summary>
    /// Messages with the same group id are delivered one at a time, in order. At most 128 characters without control characters; null for
    /// none.
    /// </summary>
    public string? GroupId { get; init; }

    /// <summary>The producer's trace context, a W3C <c>traceparent</c> of version 00; null for none.</summary>
    public string? Traceparent { get; init; }

    internal static TimeSpan MaxDelay { get; } = TimeSpan.FromDays(7);

    internal static void ThrowIfInvalid(IReadOnlyList<NewMessage> messages)
    {
        ArgumentNullException.ThrowIfNull(messages);
        if (
            messages.Count is 0 or > MaxMessages
            || messages.Any(message => message.Body.Length > MaxBodyBytes)
            || messages.Sum(message => message.Body.Length) > MaxBytes
        )
        {
            throw new ArgumentException(
                $"1 to {MaxMessages} messages of at most {MaxBodyBytes} bytes each and {MaxBytes} together are allowed.",
                nameof(messages)
            );
        }

        if (
            messages.Any(message =>
                message.Priority is < 0 or >= MessageName.Priorities
                || message.Delay < TimeSpan.Zero
                || message.Delay > MaxDelay
                || message.TimeToLive < TimeSpan.FromMilliseconds(1)
                || message.TimeToLive > s_maxTimeToLive
                || message.TimeToLive < message.Delay
                || message.GroupId?.EnumerateRunes().Count() is 0 or > MaxKeyLength
                || message.GroupId?.Any(char.IsControl) == true
                || message.DeduplicationKey?.EnumerateRunes().Count() is 0 or > MaxKeyLength
            )
        )
        {
            throw new ArgumentException(
                "A message's priority, delay, TTL, deduplication key or group id is out of range.",
                nameof(messages)
            );
        }
    }
}
