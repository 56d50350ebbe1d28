namespace LockService.ZooKeeper;

/// <summary>
/// Keeps clients away from a former member that runs in standalone mode. Once a client with this object has reached a member of an ensemble,
/// no client that shares the object connects to a standalone server. Thread-safe.
/// </summary>
/// <remarks>
/// A member that restarts without its <c>server.N</c> lines serves a private copy of the data (split brain). No znode reveals that, not
/// even <see cref="EnsembleOperations.ConfigPath"/>, which the server loads from its snapshot. It also resumes the ensemble's sessions, and
/// their queued requests are then sent at once. So the client asks for the server's mode before every handshake, with the command
/// <c>srvr</c>, which ZooKeeper always allows. A server that is configured as an ensemble of one looks like any leader, and is not detected.
/// </remarks>
public sealed class EnsemblePin
{
    private volatile bool _isPinned;

    /// <summary>Whether a client has reached a member of an ensemble.</summary>
    internal bool IsPinned => _isPinned;

    /// <summary>Tests a server before a session is opened or resumed there.</summary>
    /// <param name="srvr">The server's response to <c>srvr</c>.</param>
    /// <exception cref="IOException">The server must not be used.</exception>
    internal void Check(string srvr)
    {
        switch (ServerModes.Parse(srvr))
        {
            case ServerMode.Leader or ServerMode.Follower or ServerMode.Observer:
                _isPinned = true;
                break;
            case ServerMode.NoQuorum:
                throw new IOException("The server runs, but is not part of a quorum.");
            case ServerMode.Standalone when _isPinned:
                throw new IOException(
                    "The server runs without its ensemble. Check the server.N lines of its configuration. "
                        + "If the ensemble was reduced to one server on purpose, restart this process."
                );
            case ServerMode.Unreachable or ServerMode.Unknown when _isPinned:
                // Unlike a rejected handshake, this says nothing about the age of the server's data.
                throw new IOException(
                    "The server closed the connection without a response: it is not serving, "
                        + "or has too many connections from this host (maxClientCnxns)."
                );
        }
    }
}
