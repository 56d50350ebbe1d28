namespace LockService.Store.Commit;

/// <summary>The order in which writes leave a <see cref="WriteQueue"/>. Small writes go first, and holders precede new work.</summary>
internal enum WriteRank
{
    /// <summary>A holder's small write, such as a renewal or the ack of a few messages, or an extension of any size.</summary>
    SmallOfHolder,

    /// <summary>Any other small write, such as an acquire, an increment or an expiry.</summary>
    Small,

    /// <summary>A holder's large write, such as the ack of a batch, or the release that publishes a large value.</summary>
    LargeOfHolder,

    /// <summary>Any other large write, such as the enqueue or dequeue of a batch.</summary>
    Large,
}
