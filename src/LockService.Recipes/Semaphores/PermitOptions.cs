using LockService.Store.Requests;

namespace LockService.Recipes.Semaphores;

/// <summary>The parameters of a request for permits.</summary>
public sealed record PermitOptions
{
    /// <summary>How many permits, all or none. Default 1, range 1 to <see cref="SemaphoreRecipe.MaxLimit"/>.</summary>
    public int Permits { get; init; } = 1;

    /// <summary>
    /// The expected limit, range 1 to <see cref="SemaphoreRecipe.MaxLimit"/>. Default none. A missing semaphore is created with this
    /// limit and lasts while it is in use. If the semaphore has a different limit, the request is rejected.
    /// </summary>
    public int? Limit { get; init; }

    /// <summary>The lease duration. Default 30 s, range 500 ms to 24 h. A crashed holder blocks its permits for up to this long.</summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The id of a lease that the caller already holds. That lease is renewed for <see cref="Ttl"/> (never shortened) and returned, and no
    /// further permits are taken. If this is set, all other options except the TTL and the idempotency key are ignored. Default none.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>How long to wait in the queue. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>A display name for the holder, 1 to 200 characters.</summary>
    public required string Owner { get; init; }

    /// <summary>The caller's authenticated identity. Null, the default, if authentication is off.</summary>
    public string? Principal { get; init; }

    /// <summary>Key-value pairs that are shown with the holder. Default empty, at most 4 KiB of names and values.</summary>
    public IReadOnlyDictionary<string, string> Metadata { get; init; } = new Dictionary<string, string>();

    /// <summary>The idempotency key. Default none. A retry receives the same lease with its TTL restarted.</summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>
    /// Reports whether the waiting client still responds. Default none: the client is assumed to respond until the request is cancelled.
    /// </summary>
    public CallerLiveness? Liveness { get; init; }
}
