using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Locks;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Queues;

/// <summary>A request to receive messages from a queue. All fields are optional.</summary>
public sealed record DequeueRequest : IOwnedRequest, IWaitingRequest
{
    /// <summary>The maximum number of messages in one response.</summary>
    public const long MaxMessages = 100;

    /// <summary>The maximum number of messages to return. The request does not wait for more once one message is available.</summary>
    [Range(1, MaxMessages), DefaultValue(1L)]
    public long Max { get; set; } = 1;

    /// <summary>How long to wait if no message is available (long polling), in milliseconds. With 0 the response is immediate.</summary>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(0L)]
    public long WaitMs { get; set; }

    /// <summary>
    /// How long the messages are hidden from other consumers (the visibility timeout), in milliseconds. A message that is not acknowledged
    /// in this time is delivered again after the queue's backoff. All leases of a response start together, so allow for the whole batch.
    /// </summary>
    [Range(LeaseLimits.MinTtlMs, LeaseLimits.MaxTtlMs), DefaultValue(LeaseLimits.DefaultTtlMs)]
    public long LeaseMs { get; set; } = LeaseLimits.DefaultTtlMs;

    /// <summary>
    /// A label for the consumer, shown in each message's delivery history. It is not used for authentication. Defaults to the client's IP
    /// address.
    /// </summary>
    [Text(AcquireRequest.MaxOwnerLength)]
    public string? Owner { get; set; }
}
