namespace LockService.Store.Feeds;

/// <summary>A document has changed, or may have.</summary>
internal sealed record DocumentEvent(bool IsGap) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => IsGap;
}
