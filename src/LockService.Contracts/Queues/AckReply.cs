using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Queues;

/// <summary>The result of acknowledging messages.</summary>
/// <param name="Acked">The number of messages that were acknowledged and deleted.</param>
/// <param name="Lost">
/// The ids of the leases that had already ended. Their messages may be, or may already have been, delivered again.
/// </param>
public sealed record AckReply([property: Required] int Acked, [property: Required] IReadOnlyList<string> Lost);

/// <summary>The result of returning messages to the queue.</summary>
/// <param name="Nacked">The number of messages that were requeued or dead-lettered.</param>
/// <param name="Lost">The ids of the leases that had already ended.</param>
public sealed record NackReply([property: Required] int Nacked, [property: Required] IReadOnlyList<string> Lost);

/// <summary>The result of extending message leases.</summary>
/// <param name="Extended">The number of leases that were extended.</param>
/// <param name="Lost">
/// The ids of the leases that were not extended, because they had already ended, the message's `ttlMs` has expired, or the
/// delivery has reached the queue's `maxHoldMs`.
/// </param>
public sealed record ExtendReply([property: Required] int Extended, [property: Required] IReadOnlyList<string> Lost)
{
    /// <summary>The ids in `lost` that were not extended because their deliveries have reached the queue's `maxHoldMs`.</summary>
    public IReadOnlyList<string>? OutOfTime { get; init; }
}
