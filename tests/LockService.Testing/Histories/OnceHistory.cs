namespace LockService.Testing.Histories;

/// <summary>One client's lease to compute a <c>once</c> value. Times are on one monotonic clock.</summary>
public sealed record LoaderTurn
{
    /// <summary>The value's key.</summary>
    public required string Key { get; init; }

    /// <summary>The lease's fencing token.</summary>
    public required long Token { get; init; }

    /// <summary>When the request was sent.</summary>
    public required TimeSpan Invoked { get; init; }

    /// <summary>When the client received the lease.</summary>
    public required TimeSpan Granted { get; init; }

    /// <summary>The time until which the client certainly held the lease, unless the value was removed.</summary>
    public required TimeSpan Until { get; init; }

    /// <summary>The unique value that the client tried to publish, or null if it did not try.</summary>
    public string? Value { get; init; }

    /// <summary>The outcome of the publish request.</summary>
    public CallOutcome Outcome { get; init; }

    /// <summary>When the publish request was first sent.</summary>
    public TimeSpan PublishInvoked { get; init; }

    /// <summary>When its last response arrived.</summary>
    public TimeSpan PublishCompleted { get; init; }

    /// <summary>How long the value was to stay fresh.</summary>
    public TimeSpan Keep { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"turn {Token} at {Key} from {Granted.TotalMilliseconds:F1} to {Until.TotalMilliseconds:F1} ms, which published '{Value}' from "
        + $"{PublishInvoked.TotalMilliseconds:F1} to {PublishCompleted.TotalMilliseconds:F1} ms for {Keep.TotalMilliseconds:F0} ms: {Outcome}";
}

/// <summary>A read that returned a <c>once</c> value.</summary>
public sealed record ValueRead(string Key, string Value, TimeSpan Invoked, TimeSpan Completed);

/// <summary>A request to remove a <c>once</c> value.</summary>
/// <param name="Key">The value's key.</param>
/// <param name="Invoked">When the request was sent.</param>
/// <param name="Completed">When it completed, or null if its outcome is unknown.</param>
public sealed record ValueRemoval(string Key, TimeSpan Invoked, TimeSpan? Completed);
