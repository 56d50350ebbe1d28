namespace LockService.ZooKeeper.Session;

/// <summary>The server closed the connection instead of responding to the connect request. The message lists the possible causes.</summary>
internal sealed class SilentRefusalException(Exception cause)
    : IOException(
        "The server closed the connection without a response: it is not serving, or has too many connections from this host (maxClientCnxns), or its data is older than what this session has seen, or it expects TLS or a client certificate.",
        cause
    );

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
/// Servers do this indefinitely if their data is older than the session's last zxid, for example after a restore from a backup. Retrying
/// cannot help, and opening a new session would hide the loss of acknowledged writes. The session therefore logs a critical message once
/// these silent rejections have continued for a session timeout. Used only by the session thread.
/// </remarks>
internal sealed class SilentRefusals(TimeProvider clock)
{
    /// <summary>
    /// After this many consecutive disconnects during authentication, the credentials count as rejected. A server shutdown explains one or
    /// two, but retrying forever would never report a wrong password to the operator.
    /// </summary>
    private const int CredentialsIgnored = 3;

    private long? _since;
    private bool _raised;
    private int _ignored;

    /// <summary>
    /// Ends the current series of silent rejections. Called when a connection attempt has any other result, even an unreachable server,
    /// because that server may be the one with up-to-date data.
    /// </summary>
    internal void Reset() => (_since, _raised) = (null, false);

    /// <summary>Resets the count of disconnects during authentication.</summary>
    internal void CredentialAccepted() => _ignored = 0;

    /// <summary>Counts a connection that the server closed during authentication.</summary>
    /// <returns>True if the credentials should now be treated as rejected.</returns>
    internal bool AddIgnoredCredential() => ++_ignored >= CredentialsIgnored;

    /// <summary>Records that a server closed the connection instead of responding to the connect request.</summary>
    /// <returns>True, once per series, when the silent rejections have lasted for <paramref name="sessionTimeout"/>.</returns>
    internal bool Add(TimeSpan sessionTimeout)
    {
        _since ??= clock.GetTimestamp();
        if (_raised || clock.GetElapsedTime(_since.Value) < sessionTimeout)
        {
            return false;
        }

        _raised = true;
        return true;
    }
}
