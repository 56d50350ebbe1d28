namespace LockService.Store.Commit;

/// <summary>The capacity that one write holds while it is in flight.</summary>
internal interface IReservation : IDisposable
{
    /// <summary>Takes back the bytes that the write has counted against the data rate; null if there are none.</summary>
    Action? RefundRate { get; }
}
