using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>The id and password needed to resume a session, and its negotiated timeout, from the most recent connect response.</summary>
internal sealed record SessionIdentity(long Id, byte[] Password, TimeSpan Timeout)
{
    private const int PasswordLength = 16;

    /// <summary>The identity to send when requesting a new session.</summary>
    internal static SessionIdentity None { get; } = new(0, new byte[PasswordLength], TimeSpan.Zero);

    internal static SessionIdentity From(ConnectResponse response) =>
        new(response.SessionId, response.Password, TimeSpan.FromMilliseconds(response.TimeoutMs));
}
