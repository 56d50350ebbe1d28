namespace LockService.ZooKeeper;

/// <summary>A server's role in its ensemble, or the reason why it serves no requests.</summary>
public enum ServerMode
{
    /// <summary>The server has not been asked, or its response was not understood.</summary>
    Unknown,

    /// <summary>The server orders the ensemble's writes.</summary>
    Leader,

    /// <summary>The server follows the leader, and votes.</summary>
    Follower,

    /// <summary>The server follows the leader, but does not vote.</summary>
    Observer,

    /// <summary>The server has no ensemble.</summary>
    Standalone,

    /// <summary>The server runs, but is not part of a quorum: it is starting, electing a leader, catching up, or cut off.</summary>
    NoQuorum,

    /// <summary>The server does not respond.</summary>
    Unreachable,
}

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
