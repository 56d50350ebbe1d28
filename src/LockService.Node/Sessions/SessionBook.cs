using System.Security.Cryptography;
using LockService.Node.Connections;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Sessions;

/// <summary>All sessions, and when they end.</summary>
/// <param name="options">Says how long sessions may live without a word.</param>
/// <param name="secret">Passwords are made from it.</param>
/// <param name="clock">Times them.</param>
internal sealed class SessionBook(NodeOptions options, byte[] secret, TimeProvider clock)
{
    private const int PasswordLength = 16;
    private readonly Dictionary<long, NodeSession> _sessions = [];
    private readonly List<NodeSession> _touched = [];
    private long _lastKey;
    private long _lookedAt = clock.GetTimestamp();

    internal int Count => _sessions.Count;

    internal IReadOnlyCollection<NodeSession> All => _sessions.Values;

    internal NodeSession Open(long id, int timeoutMs, bool isLocal)
    {
        var session = new NodeSession(id, --_lastKey, Granted(timeoutMs), isLocal) { HeardAt = clock.GetTimestamp() };
        _sessions.Add(id, session);
        _touched.Add(session);
        return session;
    }

    /// <summary>Adds a session as the store has it. Its client gets its whole timeout to come back.</summary>
    internal void Load(long id, long key, TimeSpan timeout, bool isLocal)
    {
        _lastKey = Math.Min(_lastKey, key);
        _sessions.Add(id, new NodeSession(id, key, timeout, isLocal) { HeardAt = clock.GetTimestamp() });
    }

    /// <returns>Null if there is no such session, or the password is another one.</returns>
    internal NodeSession? Resume(long id, byte[] password, int timeoutMs)
    {
        if (!_sessions.TryGetValue(id, out NodeSession? session) || !CryptographicOperations.FixedTimeEquals(password, PasswordOf(id)))
        {
            return null;
        }

        session.Timeout = Granted(timeoutMs);
        session.HeardAt = clock.GetTimestamp();
        return session;
    }

    internal void Remove(NodeSession session)
    {
        if (_sessions.Remove(session.Id))
        {
            _touched.Add(session);
        }
    }

    internal byte[] PasswordOf(long id) => HMACSHA256.HashData(secret, BitConverter.GetBytes(id))[..PasswordLength];

    /// <summary>
    /// The sessions whose time is over. When the node itself did not run for a while, nobody could be heard: that time does not count.
    /// </summary>
    /// <param name="interval">How often this is asked.</param>
    internal IReadOnlyList<NodeSession> Expired(TimeSpan interval)
    {
        long now = clock.GetTimestamp();
        TimeSpan pause = clock.GetElapsedTime(_lookedAt, now) - (2 * interval);
        _lookedAt = now;
        if (pause > TimeSpan.Zero)
        {
            long missed = (long)(pause.TotalSeconds * clock.TimestampFrequency);
            foreach (NodeSession session in _sessions.Values)
            {
                session.HeardAt = Math.Min(now, session.HeardAt + missed);
            }
        }

        return [.. _sessions.Values.Where(session => clock.GetElapsedTime(session.HeardAt, now) > session.Timeout)];
    }

    /// <summary>Writes those that were opened or ended since the last call: long key, then the record, or int -1.</summary>
    /// <returns>Whether one was opened.</returns>
    internal bool WriteTouched(JuteWriter entry)
    {
        bool hasMore = false;
        foreach (NodeSession session in _touched)
        {
            entry.WriteLong(session.Key);
            if (!_sessions.ContainsKey(session.Id))
            {
                entry.WriteInt(-1);
                continue;
            }

            hasMore = true;
            int record = entry.BeginFrame();
            entry.WriteLong(session.Id);
            entry.WriteLong((long)session.Timeout.TotalMilliseconds);
            entry.WriteBool(session.IsLocal);
            entry.EndFrame(record);
        }

        _touched.Clear();
        return hasMore;
    }

    private TimeSpan Granted(int timeoutMs) =>
        TimeSpan.FromMilliseconds(
            Math.Clamp(timeoutMs, options.MinSessionTimeout.TotalMilliseconds, options.MaxSessionTimeout.TotalMilliseconds)
        );
}
