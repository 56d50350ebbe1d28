using System.Net;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// The server closed the connection instead of responding to a credential. Some versions reject credentials this way, but the server may
/// also have just shut down.
/// </summary>
internal sealed class CredentialIgnoredException(string reason, Exception cause)
    : IOException($"Authentication may have failed: {reason}.", cause)
{
    internal string Reason => reason;
}

/// <summary>Detects servers that persistently close the connection during the handshake without a response.</summary>
/// <remarks>
/// A server rejects a session in this silent way, indefinitely, if the server's data is older than the last zxid that the session has seen,
/// for example after a restore from a backup. Retrying cannot help, and opening a new session would hide the loss of acknowledged writes.
/// <see cref="SessionLoop"/> therefore logs a critical message once these silent rejections have continued for a session timeout. Used only
/// by the session thread.
/// </remarks>
internal sealed class SilentRefusalDetector(TimeProvider clock)
{
    /// <summary>
    /// After this many consecutive disconnects during authentication, the credentials count as rejected. Some servers reject a wrong
    /// password by just closing the connection. One or two disconnects can also be a server shutting down, but if the client retried
    /// forever, the operator would never learn of the wrong password.
    /// </summary>
    private const int CredentialsIgnored = 3;

    private long? _since;
    private IPEndPoint? _server;
    private bool _raised;
    private int _ignored;

    /// <summary>Ends the current series of silent rejections.</summary>
    internal void Reset() => (_since, _server, _raised) = (null, null, false);

    /// <summary>
    /// Records a failure of another kind, which ends the series only at the server that began it. Otherwise a server that is down would
    /// hide that the others have formed a quorum with older data.
    /// </summary>
    internal void AddOtherFailure(IPEndPoint? server)
    {
        if (Equals(server, _server))
        {
            Reset();
        }
    }

    /// <summary>Resets the count of disconnects during authentication.</summary>
    internal void CredentialAccepted() => _ignored = 0;

    /// <summary>Counts a connection that the server closed during authentication.</summary>
    /// <returns>True if the credentials should now be treated as rejected.</returns>
    internal bool AddIgnoredCredential() => ++_ignored >= CredentialsIgnored;

    /// <summary>Records that a server closed the connection instead of responding to the connect request.</summary>
    /// <returns>True, once per series, when the silent rejections have lasted for <paramref name="sessionTimeout"/>.</returns>
    internal bool Add(IPEndPoint? server, TimeSpan sessionTimeout)
    {
        _server ??= server;
        _since ??= clock.GetTimestamp();
        if (_raised || clock.GetElapsedTime(_since.Value) < sessionTimeout)
        {
            return false;
        }

        _raised = true;
        return true;
    }
}
