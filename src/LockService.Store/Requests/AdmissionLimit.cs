namespace LockService.Store.Requests;

/// <summary>
/// The limits that can reject a request, in the order in which a request meets them. In snake case, each name is a label of the metric
/// <c>lockservice.rejections</c>, and a row of the table in <c>docs/reference/limits.md</c>.
/// </summary>
public enum AdmissionLimit
{
    /// <summary>One client's new work per second.</summary>
    RequestRate,

    /// <summary>One client's renewals and releases per second.</summary>
    HolderRequestRate,

    /// <summary>The bytes of large responses that one client has not read.</summary>
    UnreadResponses,

    /// <summary>One client's share of the connections.</summary>
    ClientConnections,

    /// <summary>The instance's connections.</summary>
    Connections,

    /// <summary>One client's share of the requests that can wait, other than reads.</summary>
    ClientWaiters,

    /// <summary>One client's share of the event streams and long polls.</summary>
    ClientStreams,

    /// <summary>The unfinished request bodies on HTTP/2.</summary>
    Http2Bodies,

    /// <summary>The large request bodies that are being received.</summary>
    LargeBodies,

    /// <summary>The bytes of the renewals and releases in progress.</summary>
    HolderRequests,

    /// <summary>The acks and nacks in progress.</summary>
    AckRequests,

    /// <summary>The bytes of the other requests that wait for a thread to parse them.</summary>
    UnparsedRequests,

    /// <summary>The new work in progress.</summary>
    NewWork,

    /// <summary>The large lists that are being built.</summary>
    LargeLists,

    /// <summary>The bytes of events and configuration values that clients have not read.</summary>
    UnreadEvents,

    /// <summary>The instance's waiting requests of one kind.</summary>
    Waiters,

    /// <summary>The instance's event streams and long polls of one kind.</summary>
    Streams,

    /// <summary>The waiters of one lock, semaphore or election.</summary>
    ResourceWaiters,

    /// <summary>The stored bytes, names or idempotency records, or the disk of the embedded store.</summary>
    Storage,

    /// <summary>The bytes that are written per second.</summary>
    DataRate,
}
