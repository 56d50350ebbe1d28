namespace LockService.ZooKeeper.Protocol;

/// <summary>Reserved xids. An xid is the request id that pairs a reply with its request.</summary>
internal static class Xid
{
    internal const int Notification = -1;
    internal const int Ping = -2;
    internal const int Auth = -4;
    internal const int SetWatches = -8;

    /// <summary>
    /// Returns the next xid, wrapping to 1. Xids must keep increasing across reconnects: a follower matches commits to requests by session
    /// and xid, so a reused xid could receive another request's result.
    /// </summary>
    internal static int After(int xid) => xid == int.MaxValue ? 1 : xid + 1;
}
