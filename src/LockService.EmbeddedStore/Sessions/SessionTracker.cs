using System.Security.Cryptography;
using LockService.EmbeddedStore.Connections;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Sessions;

/// <summary>Tracks the open sessions and their timeouts. Not thread-safe.</summary>
/// <param name="options">The limits for session timeouts.</param>
/// <param name="secret">The key from which session passwords are derived.</param>
/// <param name="clock">The clock that measures the timeouts.</param>
internal sealed class SessionTracker(EmbeddedStoreOptions options, byte[] secret, TimeProvider clock)
{
    private const int PasswordLength = 16;
    private readonly Dictionary<long, ServerSession> _sessions = [];
    private readonly List<ServerSession> _changed = [];
    private long _lastKey;
    private long _lastCheckAt = clock.GetTimestamp();

    internal int Count => _sessions.Count;

    internal IReadOnlyCollection<ServerSession> All => _sessions.Values;

    internal ServerSession Open(long id, int timeoutMs, bool isLocal)
    {
        var session = new ServerSession(id, --_lastKey, NegotiateTimeout(timeoutMs), isLocal) { LastSeenAt = clock.GetTimestamp() };
        _sessions.Add(id, session);
        _changed.Add(session);
        return session;
    }

    /// <summary>Adds a stored session at start-up. Its timeout starts again, so that the client has time to reconnect.</summary>
    internal void Load(long id, long key, TimeSpan timeout, bool isLocal)
    {
        _lastKey = Math.Min(_lastKey, key);
        _sessions.Add(id, new ServerSession(id, key, timeout, isLocal) { LastSeenAt = clock.GetTimestamp() });
    }

    /// <summary>Resumes a session on a new connection.</summary>
    /// <returns>Null if the session does not exist or the password is wrong.</returns>
    internal ServerSession? Resume(long id, byte[] password, int timeoutMs)
    {
        if (!_sessions.TryGetValue(id, out ServerSession? session) || !CryptographicOperations.FixedTimeEquals(password, PasswordOf(id)))
        {
            return null;
        }

        session.Timeout = NegotiateTimeout(timeoutMs);
        session.LastSeenAt = clock.GetTimestamp();
        return session;
    }

    internal void Remove(ServerSession session)
    {
        if (_sessions.Remove(session.Id))
        {
            _changed.Add(session);
        }
    }

    internal byte[] PasswordOf(long id) => HMACSHA256.HashData(secret, BitConverter.GetBytes(id))[..PasswordLength];

    /// <summary>
    /// Returns the sessions that have timed out. Time during which the server itself was paused does not count, because clients could not
    /// reach it.
    /// </summary>
    /// <param name="interval">The normal time between calls. A gap of more than twice this is treated as a pause.</param>
    internal IReadOnlyList<ServerSession> FindExpired(TimeSpan interval)
    {
        long now = clock.GetTimestamp();
        TimeSpan pause = clock.GetElapsedTime(_lastCheckAt, now) - (2 * interval);
        _lastCheckAt = now;
        if (pause > TimeSpan.Zero)
        {
            long missed = (long)(pause.TotalSeconds * clock.TimestampFrequency);
            foreach (ServerSession session in _sessions.Values)
            {
                session.LastSeenAt = Math.Min(now, session.LastSeenAt + missed);
            }
        }

        return [.. _sessions.Values.Where(session => clock.GetElapsedTime(session.LastSeenAt, now) > session.Timeout)];
    }

    /// <summary>
    /// Appends a record to the batch for each session opened since the last call, and a deletion for each session that ended.
    /// </summary>
    internal void WriteChanges(JuteWriter batch)
    {
        foreach (ServerSession session in _changed)
        {
            batch.WriteLong(session.Key);
            if (!_sessions.ContainsKey(session.Id))
            {
                batch.WriteInt(-1);
                continue;
            }

            int record = batch.BeginFrame();
            batch.WriteLong(session.Id);
            batch.WriteLong((long)session.Timeout.TotalMilliseconds);
            batch.WriteBool(session.IsLocal);
            batch.EndFrame(record);
        }

        _changed.Clear();
    }

    private TimeSpan NegotiateTimeout(int timeoutMs) =>
        TimeSpan.FromMilliseconds(
            Math.Clamp(timeoutMs, options.MinSessionTimeout.TotalMilliseconds, options.MaxSessionTimeout.TotalMilliseconds)
        );
}
