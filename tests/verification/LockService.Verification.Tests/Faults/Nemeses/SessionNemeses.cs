using System.Buffers.Binary;
using System.Net.Sockets;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults that expire an instance's ZooKeeper sessions while the instance and its network stay healthy.</summary>
internal static class SessionNemeses
{
    /// <summary>Expires one session. Its ephemeral znodes are deleted, and its in-flight requests have an unknown outcome.</summary>
    internal static INemesis ExpireOne { get; } =
        new Nemesis("expiry of one session", NemesisTarget.Sessions, async (cluster, random, endEarly) =>
        {
            IReadOnlyList<StoreSession> sessions = SessionsOf(InstanceNemeses.One(cluster, random));
            if (sessions.Count > 0)
            {
                await ExpireAsync(cluster, Nemesis.OneOf(random, sessions), endEarly);
            }
        });

    /// <summary>Expires all sessions of one instance at once.</summary>
    internal static INemesis ExpireAll { get; } =
        new Nemesis("expiry of all sessions of an instance", NemesisTarget.Sessions, (cluster, random, endEarly) =>
            Task.WhenAll(SessionsOf(InstanceNemeses.One(cluster, random)).Select(session => ExpireAsync(cluster, session, endEarly)))
        );

    /// <summary>
    /// Returns the instance's current ZooKeeper sessions. They are parsed from ZooKeeper's connect responses, which the links (the proxies
    /// between the instance and the servers) record.
    /// </summary>
    internal static IReadOnlyList<StoreSession> SessionsOf(Instance instance) =>
        [
            .. instance
                .ToZooKeeper.SelectMany(link => link.Greetings)
                .Select(StoreSession.Parse)
                .OfType<StoreSession>()
                .DistinctBy(session => session.Id),
        ];

    /// <summary>Expires a session through the first server that responds. Does nothing if there is no quorum.</summary>
    private static async Task ExpireAsync(FaultCluster cluster, StoreSession session, CancellationToken endEarly)
    {
        foreach (ZooKeeperServer server in cluster.ZooKeeper.Servers.Where(server => server.IsRunning && !server.IsFrozen))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(endEarly);
            limit.CancelAfter(TimeSpan.FromSeconds(3));
            try
            {
                await server.KillSessionAsync(session.Id, session.Password, limit.Token);
                return;
            }
            catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
            {
                // This server is unavailable. Try the next one.
            }
            catch (InvalidOperationException)
            {
                // The session has already expired.
                return;
            }
        }
    }
}

/// <summary>The credentials of a ZooKeeper session.</summary>
/// <param name="Id">The session id.</param>
/// <param name="Password">The session password.</param>
internal sealed record StoreSession(long Id, byte[] Password)
{
    private const int PasswordLength = 16;

    /// <summary>Parses a connect response.</summary>
    /// <returns>Null if the response is incomplete or reports an expired session.</returns>
    internal static StoreSession? Parse(byte[] greeting)
    {
        // int length; ConnectResponse: int protocolVersion, int timeOut, long sessionId, buffer passwd.
        const int timeout = 8;
        const int id = 12;
        const int length = 20;
        const int password = 24;
        return
            greeting.Length >= password + PasswordLength
            && BinaryPrimitives.ReadInt32BigEndian(greeting.AsSpan(timeout)) > 0
            && BinaryPrimitives.ReadInt32BigEndian(greeting.AsSpan(length)) == PasswordLength
            ? new StoreSession(BinaryPrimitives.ReadInt64BigEndian(greeting.AsSpan(id)), greeting[password..(password + PasswordLength)])
            : null;
    }
}
