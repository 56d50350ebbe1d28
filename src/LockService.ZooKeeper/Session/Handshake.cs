using System.Net.Sockets;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Transport;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Performs the exchanges that start a connection, in this order: open or resume the session, authenticate, restore the watches. Queued
/// requests are sent only afterwards. Otherwise a request could run unauthenticated, or a read could return a change before the watch on
/// that znode has reported the change.
/// </summary>
internal sealed class Handshake(FrameConnection connection, ZooKeeperOptions options) : IDisposable
{
    private readonly JuteWriter _writer = new();

    /// <summary>Opens a new session, or resumes one.</summary>
    /// <returns>The session's current identity, or null if the session has expired.</returns>
    internal SessionIdentity? OpenSession(SessionIdentity identity, long lastZxid) =>
        Interpret(
            identity,
            Ask(new ConnectRequest(lastZxid, (int)options.SessionTimeout.TotalMilliseconds, identity.Id, identity.Password))
        );

    /// <summary>Interprets the server's response to a request to open or resume <paramref name="identity"/>.</summary>
    /// <inheritdoc cref="OpenSession" path="/returns"/>
    internal static SessionIdentity? Interpret(SessionIdentity identity, ConnectResponse response)
    {
        // Check this before the test for expiry below. A read-only server is cut off from its quorum and cannot know whether the session
        // has expired, so its response must not end the session.
        if (response.ReadOnly)
        {
            throw new ProtocolException("that it is read-only, cut off from its quorum");
        }

        if (response.TimeoutMs <= 0 || response.SessionId == 0)
        {
            if (identity.Id == 0)
            {
                throw new ProtocolException("a rejection of the new session");
            }

            return null;
        }

        // If the server returns a different session id, our session no longer exists. Treat that as an expiry.
        return identity.Id != 0 && response.SessionId != identity.Id ? null : SessionIdentity.From(response);
    }

    /// <summary>
    /// Presents the configured credentials. ZooKeeper authenticates connections, not sessions, so this runs after every reconnect.
    /// </summary>
    /// <param name="nextXid">Supplies the xids of SASL frames, which are numbered like ordinary requests.</param>
    /// <exception cref="AuthenticationRefusedException">The server rejected the credentials.</exception>
    internal void Authenticate(Func<int> nextXid)
    {
        if (options.Credentials.Sasl is { } user)
        {
            LogIn(user, nextXid);
        }

        _writer.Clear();
        foreach (UserPassword digest in options.Credentials.Digest)
        {
            new AuthMessage("digest", digest.ToBytes()).WriteTo(_writer);
        }

        connection.Send(_writer.Written);
        for (int i = 0; i < options.Credentials.Digest.Count; i++)
        {
            ReadReply(Xid.Auth, "the scheme digest");
        }
    }

    /// <summary>
    /// Sends the requests that restore the watches, without waiting for the replies. The <see cref="ConnectionReader"/> processes those
    /// later.
    /// </summary>
    internal void RegisterWatches(long lastZxid, IReadOnlyList<(WatchKind Kind, string Path)> watches)
    {
        _writer.Clear();
        SetWatchesFrame.WriteAll(_writer, lastZxid, watches);
        connection.Send(_writer.Written);
    }

    public void Dispose() => _writer.Dispose();

    private ConnectResponse Ask(ConnectRequest request)
    {
        request.WriteTo(_writer);
        try
        {
            connection.Send(_writer.Written);
            var reader = new JuteReader(connection.ReadFrame());
            return ConnectResponse.ReadFrom(ref reader);
        }
        catch (Exception e)
            when (e is EndOfStreamException or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown })
        {
            throw new SilentRefusalException(e, mayExpectTls: options.Pin?.IsPinned != true);
        }
    }

    private void LogIn(UserPassword user, Func<int> nextXid)
    {
        byte[] challenge;
        try
        {
            challenge = Exchange([], nextXid());
        }
        catch (AuthenticationRefusedException)
        {
            // The first request names no user, so the password cannot be the cause.
            throw new AuthenticationRefusedException(
                "the server rejects SASL DIGEST-MD5 for every user. Check its JAAS file. From version 3.9.6 it also needs "
                    + "-Dzookeeper.fips-mode=false, because its default FIPS mode disables DIGEST-MD5. Or use a digest user instead."
            );
        }

        if (challenge.Length == 0)
        {
            throw new AuthenticationRefusedException("the server does not have SASL (authProvider with SASLAuthenticationProvider).");
        }

        var digest = new DigestMd5(user, challenge, DigestMd5.NewNonce());
        if (!digest.IsProof(Exchange(digest.Response(), nextXid())))
        {
            throw new AuthenticationRefusedException($"the server did not prove that it knows the password of SASL user '{user}'.");
        }
    }

    private byte[] Exchange(byte[] token, int xid)
    {
        _writer.Clear();
        new SaslMessage(token).WriteTo(_writer, xid);
        connection.Send(_writer.Written);
        JuteReader body = ReadReply(xid, $"SASL user '{options.Credentials.Sasl}'");
        return body.ReadBuffer();
    }

    /// <summary>Reads the reply to an authentication request. No other request is outstanding yet, so it must be the next frame.</summary>
    private JuteReader ReadReply(int expected, string credential)
    {
        try
        {
            var reader = new JuteReader(connection.ReadFrame());
            int xid = reader.ReadInt();
            reader.ReadLong();
            var error = (ErrorCode)reader.ReadInt();
            if (xid != expected)
            {
                throw new ProtocolException($"a reply to request {xid} instead of to an authentication");
            }

            AuthenticationRefusedException.ThrowIf(error, credential);
            if (error != ErrorCode.Ok)
            {
                throw new ProtocolException($"the error {error} when {credential} was presented");
            }

            return reader;
        }
        catch (Exception e)
            when (e is EndOfStreamException or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown })
        {
            throw new CredentialIgnoredException($"the server closed the connection without a response when {credential} was presented", e);
        }
    }
}

/// <summary>
/// The server rejected the client's credentials, or failed to prove its own identity. This ends the session; the client never falls back to
/// an unauthenticated connection.
/// </summary>
internal sealed class AuthenticationRefusedException(string reason) : Exception($"Authentication failed: {reason}")
{
    internal static void ThrowIf(ErrorCode error, string credential)
    {
        if (error == ErrorCode.SessionClosedRequireSaslAuth)
        {
            throw new AuthenticationRefusedException($"{credential} is not the authentication that the server enforces ({error}).");
        }

        if (error == ErrorCode.AuthFailed)
        {
            throw new AuthenticationRefusedException($"{credential} was rejected ({error}).");
        }
    }
}
