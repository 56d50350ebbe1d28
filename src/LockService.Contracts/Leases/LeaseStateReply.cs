using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>A lease that lasts.</summary>
/// <param name="Kind">What is leased: `lock`, `multilock` for several at once, `election` for leadership, `semaphore` for permits, `group` for a member's place, or `once` for the turn to compute a value.</param>
/// <param name="Names">The names of what is leased.</param>
/// <param name="Owner">As given, or the caller's address.</param>
/// <param name="Mode">How the lock is shared; not of a multilock, where each has its own, nor of permits.</param>
/// <param name="FencingToken">Its token.</param>
/// <param name="RemainingMs">About how much is left of it; for people to read, never for safety.</param>
/// <param name="TtlMs">How long a renewal makes it last if it names no other time.</param>
/// <param name="AcquiredAt">Since when; for people to read.</param>
/// <param name="Metadata">What the owner wanted others to see.</param>
/// <param name="Locks">The locks of a multilock, in the order of their names.</param>
/// <param name="Permits">How many permits it is for.</param>
/// <param name="Members">Of a pool: which members it is for.</param>
public sealed record LeaseStateReply(
    [property: Required] string Kind,
    [property: Required] IReadOnlyList<string> Names,
    [property: Required] string Owner,
    LockMode? Mode,
    [property: Required] long FencingToken,
    [property: Required] long RemainingMs,
    [property: Required] long TtlMs,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] IReadOnlyDictionary<string, string> Metadata,
    IReadOnlyList<LeasedLock>? Locks = null,
    int? Permits = null,
    IReadOnlyList<string>? Members = null
);
