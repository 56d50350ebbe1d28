using System.Net;

namespace LockService.ZooKeeper;

/// <summary>
/// An immutable snapshot of a session's state, linked to its successor. A consumer that follows <see cref="Next"/> sees every change,
/// however slow the consumer is. Its continuations never run on the thread that reads the connection, so it cannot stall the session.
/// </summary>
public sealed class SessionStatus
{
    private readonly TaskCompletionSource<SessionStatus> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal SessionStatus(SessionState state, EndPoint? server, SessionEnd? end, long since)
    {
        State = state;
        Server = server;
        End = end;
        Since = since;
    }

    /// <summary>The session's state.</summary>
    public SessionState State { get; }

    /// <summary>The connected server, or null while not connected.</summary>
    public EndPoint? Server { get; }

    /// <summary>The host name that resolved to <see cref="Server"/>.</summary>
    internal string? Host { get; init; }

    /// <summary>Why the session ended, or null if it has not.</summary>
    public SessionEnd? End { get; }

    /// <summary>
    /// When this state began, as a timestamp of the client's clock. After a lost connection, this is the send time of the oldest request or
    /// ping that got no reply. The time at which the client noticed the loss would be too late, because noticing a silent server can take
    /// two thirds of the session timeout.
    /// </summary>
    public long Since { get; }

    /// <summary>
    /// While connecting, why the last connection or attempt failed, for example an untrusted certificate. After the session has ended, the
    /// failure that ended it, if any. The text is meant for people and may change.
    /// </summary>
    public string? Failure { get; internal init; }

    /// <summary>Completes with the next status. Never completes once the session has ended.</summary>
    public Task<SessionStatus> Next => _next.Task;

    internal void Follow(SessionStatus next) => _next.TrySetResult(next);
}
