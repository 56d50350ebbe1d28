using LockService.ZooKeeper;

namespace LockService.Testing;

/// <summary>ZooKeeper client settings for tests that are not about timeouts.</summary>
public static class PatientOptions
{
    /// <summary>
    /// Returns options with session and request timeouts of one minute, the longest session that <see cref="ZooKeeperServer"/> grants. With
    /// the default of 10 s, the client abandons a handshake after 3.3 s, so a stalled machine would cause reconnects that no test expects.
    /// </summary>
    /// <param name="servers">The connect string.</param>
    public static ZooKeeperOptions For(string servers) =>
        new()
        {
            Servers = ConnectString.Parse(servers),
            SessionTimeout = TimeSpan.FromMinutes(1),
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
}
