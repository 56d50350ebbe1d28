using LockService.Contracts.Queues;

namespace LockService.Client;

/// <summary>Throw this from a queue's handler to make the message a dead letter at once, because no retry can succeed.</summary>
/// <param name="reason">The text for the message's delivery history.</param>
/// <param name="innerException">The cause, for the log.</param>
public sealed class RejectMessageException(string reason, Exception? innerException = null) : Exception(reason, innerException);

/// <summary>Throw this from a queue's handler to postpone a message that it has not tried. The delivery does not count as a failure.</summary>
public sealed class ReleaseMessageException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="delay">The time until the next delivery, from 0 to 7 days. With 0, this consumer may get the message again at once.</param>
    /// <param name="reason">The text for the message's delivery history.</param>
    /// <exception cref="ArgumentOutOfRangeException">The delay is out of range.</exception>
    public ReleaseMessageException(TimeSpan delay, string reason = "The handler postponed the message.")
        : base(reason)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay, TimeSpan.FromMilliseconds(NewMessage.MaxDelayMs));
        Delay = delay;
    }

    /// <summary>The time until the next delivery.</summary>
    public TimeSpan Delay { get; }
}
