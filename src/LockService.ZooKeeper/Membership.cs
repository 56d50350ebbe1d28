namespace LockService.ZooKeeper;

/// <summary>Whether the server at an address has the same data as a session.</summary>
public enum Membership
{
    /// <summary>The server did not respond in time, has no quorum, or rejected the client.</summary>
    Unknown,

    /// <summary>The server belongs to the session's ensemble, or is the same standalone server.</summary>
    Member,

    /// <summary>The server is another standalone server, or belongs to another ensemble.</summary>
    Foreign,
}
