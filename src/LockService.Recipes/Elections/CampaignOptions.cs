using LockService.Store;
using LockService.Store.Requests;

namespace LockService.Recipes.Elections;

/// <summary>The parameters of a campaign.</summary>
public sealed record CampaignOptions
{
    /// <summary>The candidate's name; see <see cref="ResourceName"/>.</summary>
    public required string Candidate { get; init; }

    /// <summary>The caller's authenticated identity. Null, the default, if authentication is off.</summary>
    public string? Principal { get; init; }

    /// <summary>
    /// The value to publish while the candidate leads: any JSON of at most <see cref="ElectionRecipe.MaxValueBytes"/> bytes. Default
    /// <c>null</c>.
    /// </summary>
    public ReadOnlyMemory<byte> Value { get; init; } = "null"u8.ToArray();

    /// <summary>
    /// The lease duration. Default 30 s, range 500 ms to 24 h. After a leader crashes, there is no leader for up to this long.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The id of the caller's existing lease, for example after a restart. The leader keeps its term, its value is replaced, and its lease
    /// is renewed for <see cref="Ttl"/> (never shortened). The candidate name and the wait are then ignored. Default none.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>How long to wait to be elected. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>The idempotency key. Default none. A retry receives the same lease with its TTL restarted.</summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>
    /// Reports whether the waiting client still responds. Default none: the client is assumed to respond until the request is cancelled.
    /// </summary>
    public CallerLiveness? Liveness { get; init; }
}
