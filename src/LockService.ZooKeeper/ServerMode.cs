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
