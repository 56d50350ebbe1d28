using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Processes the frames that a session receives: pairs replies with requests and dispatches notifications to watches. One instance serves
/// all of the session's connections, on the session thread.
/// </summary>
internal sealed partial class ConnectionReader(RequestQueue queue, WatchTable watches, LivenessTracker liveness, ILogger logger)
{
    private const string Presented = "This connection's identity";

    /// <summary>
    /// The highest zxid in any reply to a request. The client sends it on reconnect, and the server then fires the watches whose znodes
    /// have changed since this zxid.
    /// </summary>
    /// <remarks>
    /// Watch notifications must not advance this value. One transaction can produce several notifications with the same zxid. If the
    /// connection broke after the first, the server would assume that the client has seen the whole transaction, and would not fire the
    /// remaining watches.
    /// </remarks>
    internal long LastZxid { get; private set; }

    /// <summary>Processes one frame received on an established connection.</summary>
    /// <returns>Why the session ended, or null if it continues.</returns>
    /// <exception cref="AuthenticationRefusedException">The server requires authentication that this connection lacks.</exception>
    /// <exception cref="ProtocolException">The frame is invalid or the session has moved, so the connection must be dropped.</exception>
    internal SessionEnd? ProcessFrame(ref JuteReader frame)
    {
        int xid = frame.ReadInt();
        long zxid = frame.ReadLong();
        var error = (ErrorCode)frame.ReadInt();
        switch (xid)
        {
            case Xid.Ping:
                AuthenticationRefusedException.ThrowIf(error, Presented);
                liveness.PingAnswered();
                return null;
            case Xid.Notification:
                Notify(ref frame);
                return null;
            case Xid.SetWatches when error != ErrorCode.Ok:
                AuthenticationRefusedException.ThrowIf(error, Presented);
                throw new ProtocolException($"an error when the watches were restored ({error})");
            case Xid.SetWatches:
                return null;
            default:
                PendingRequest request = queue.DequeueForReply(xid);
                liveness.Answered(request.SentAt);
                LastZxid = Math.Max(LastZxid, zxid);
                // If Complete throws on a malformed reply, the connection is dropped, and RequestQueue.FailInFlight fails the request once
                // the writer has stopped. Do not fail the request here: its caller could then send a follow-up request on the connection
                // that is about to be dropped, and the outcome of that request would be unknown too.
                ErrorCode outcome = request.Complete(error, ref frame, watches);
                queue.ReplyProcessed();
                return EndOf(request, outcome);
        }
    }

    private void Notify(ref JuteReader reader)
    {
        var type = (WatchEventType)reader.ReadInt();
        reader.ReadInt();
        string path = reader.ReadString();
        if (type is < WatchEventType.NodeCreated or > WatchEventType.NodeChildrenChanged)
        {
            Log.UnknownNotification(logger, (int)type, path);
            return;
        }

        watches.Notify(type, path);
    }

    private static SessionEnd? EndOf(PendingRequest request, ErrorCode error)
    {
        AuthenticationRefusedException.ThrowIf(error, Presented);
        return error switch
        {
            ErrorCode.SessionExpired => SessionEnd.Expired,
            // This server will reject every further request on this connection, so drop it and reconnect.
            ErrorCode.SessionMoved => throw new ProtocolException("that the session has moved to another server"),
            _ when request.Op == OpCode.CloseSession => SessionEnd.Closed,
            _ => null,
        };
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "ZooKeeper sent a notification of the unknown type {Type} for {Path}; it was ignored")]
        internal static partial void UnknownNotification(ILogger logger, int type, string path);
    }
}
