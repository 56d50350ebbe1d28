using LockService.ZooKeeper;

namespace LockService.Store.Idempotency;

/// <summary>The recorded outcome of a request.</summary>
/// <param name="Json">The outcome as the recipe serialized it.</param>
/// <param name="Stat">The record's stat. Its creation zxid and time are those of the request's effect.</param>
internal sealed record StoredOutcome(ReadOnlyMemory<byte> Json, Stat Stat);
