namespace LockService.Store.Sweeping;

/// <summary>
/// Spaces out the scans of a large directory, so that their average cost does not grow with its size. A directory of up to 100,000
/// resources is scanned in every sweep, and one of a million in every tenth. Not thread-safe.
/// </summary>
internal sealed class SweepPace(CoordinationOptions options)
{
    private int _sweepsToSkip;

    /// <summary>Counts one sweep, and returns whether that sweep should scan the directory.</summary>
    internal bool TryBeginScan()
    {
        if (_sweepsToSkip == 0)
        {
            return true;
        }

        _sweepsToSkip--;
        return false;
    }

    /// <summary>Records a scan.</summary>
    /// <param name="liveResources">
    /// The number of resources that the scan did not find to be garbage. Garbage is not counted, because a backlog of garbage would then
    /// make the scans rarer, and the cleanup might never catch up.
    /// </param>
    internal void OnScanned(int liveResources) => _sweepsToSkip = Math.Max(0, liveResources - 1) / options.ScannedPerSweep;
}
