namespace LockService.ZooKeeper.Session;

/// <summary>The server closed the connection instead of responding to the connect request. The message lists the possible causes.</summary>
/// <param name="cause">The failure of the read, if any.</param>
/// <param name="mayExpectTls">False if the ensemble has already accepted the client's TLS settings.</param>
internal sealed class SilentRefusalException(Exception? cause, bool mayExpectTls)
    : IOException(
        "The server closed the connection without a response: it is not serving, or has too many connections from this host (maxClientCnxns), "
            + $"or its data is older than what this session has seen{(mayExpectTls ? ", or it expects TLS or a client certificate" : "")}.",
        cause
    );
