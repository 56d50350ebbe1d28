namespace LockService.Api.Tests.EndToEnd.Bridges;

/// <summary>Another library's locks, taken directly in ZooKeeper by numbered contenders.</summary>
internal interface IBridgedClient : IAsyncDisposable
{
    /// <summary>Waits for the lock, up to 25 s.</summary>
    /// <returns>Whether the lock was acquired.</returns>
    Task<bool> AcquireAsync(int contender, string path, bool shared);

    /// <summary>Releases the contender's lock.</summary>
    Task ReleaseAsync(int contender);

    /// <summary>Kills the process, so that its sessions stay alive until they time out.</summary>
    void Kill();
}
