namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The grace period after the clients are asked to stop, during which they keep retrying operations with an unknown outcome.
/// </summary>
internal sealed class GracePeriod : IDisposable
{
    private static readonly TimeSpan s_afterStop = TimeSpan.FromMinutes(2);

    private readonly CancellationTokenSource _over = new();
    private readonly CancellationTokenRegistration _registration;

    internal GracePeriod(CancellationToken stop) => _registration = stop.Register(() => _over.CancelAfter(s_afterStop));

    /// <summary>Cancelled two minutes after the clients were stopped.</summary>
    internal CancellationToken Over => _over.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _over.Dispose();
    }
}
