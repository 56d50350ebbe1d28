namespace LockService.ZooKeeper;

/// <summary>Parses and names a <see cref="ServerMode"/>.</summary>
public static class ServerModes
{
    /// <summary>Parses a response to <c>srvr</c>, the one <see cref="FourLetterWord"/> that a server's whitelist cannot exclude.</summary>
    public static ServerMode Parse(string srvr)
    {
        ArgumentNullException.ThrowIfNull(srvr);
        string[] lines = srvr.Split('\n', StringSplitOptions.TrimEntries);
        return Array.Find(lines, line => line.StartsWith("Mode: ", StringComparison.Ordinal)) switch
        {
            "Mode: leader" => ServerMode.Leader,
            "Mode: follower" => ServerMode.Follower,
            "Mode: observer" => ServerMode.Observer,
            "Mode: standalone" => ServerMode.Standalone,
            "Mode: read-only" => ServerMode.NoQuorum,
            _ when srvr.Contains("not currently serving", StringComparison.Ordinal) => ServerMode.NoQuorum,
            // A TCP proxy in front of a dead server accepts the connection and then closes it.
            _ when srvr.Length == 0 => ServerMode.Unreachable,
            _ => ServerMode.Unknown,
        };
    }

    /// <summary>Whether a server in this state accepts sessions and writes.</summary>
    public static bool IsServing(this ServerMode state) =>
        state is ServerMode.Leader or ServerMode.Follower or ServerMode.Observer or ServerMode.Standalone;

    /// <summary>The state's name in lower case, such as <c>leader</c> or <c>no-quorum</c>.</summary>
    public static string ToText(this ServerMode state) =>
        state switch
        {
            ServerMode.Leader => "leader",
            ServerMode.Follower => "follower",
            ServerMode.Observer => "observer",
            ServerMode.Standalone => "standalone",
            ServerMode.NoQuorum => "no-quorum",
            ServerMode.Unreachable => "unreachable",
            _ => "unknown",
        };
}
