using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Locks;

/// <summary>
/// The data of a lock or lease event. The `resync` event carries the lock's state instead. If the instance missed the end of a lease, the
/// event has only `name`.
/// </summary>
/// <param name="Name">The lock's name.</param>
/// <param name="Owner">The owner of the holder or waiter that the event is about.</param>
/// <param name="Mode">The lock mode: `exclusive` or `shared`.</param>
/// <param name="FencingToken">The holder's fencing token.</param>
/// <param name="RemainingMs">
/// The approximate time left on the lease, in milliseconds. Present in `acquired` and `renewed` events.
/// </param>
public sealed record LockEventReply([property: Required] string Name, string? Owner, LockMode? Mode, long? FencingToken, long? RemainingMs);
