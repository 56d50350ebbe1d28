namespace LockService.Testing;

/// <summary>What a fault does to the matching request or its reply.</summary>
internal enum ProxyFaultKind
{
    /// <summary>The connection is closed before the request is forwarded.</summary>
    CutBeforeForwarding,

    /// <summary>The request is forwarded, and the connection is closed instead of delivering the reply.</summary>
    DropReply,

    /// <summary>The request is forwarded and its reply is discarded. The connection stays open.</summary>
    SwallowReply,

    /// <summary>The connection is reset after half of the reply's bytes.</summary>
    ResetInMidReply,

    /// <summary>The reply is modified.</summary>
    RewriteReply,
}

/// <summary>A fault that is triggered once, by the first matching request.</summary>
internal sealed class ProxyFault(ProxyFaultKind kind, Func<ProxiedRequest, bool> strikes, Func<byte[], byte[]>? rewrite = null)
{
    private readonly TaskCompletionSource _struck = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal ProxyFaultKind Kind => kind;

    internal Task Struck => _struck.Task;

    internal bool Strikes(ProxiedRequest request) => strikes(request);

    internal byte[] Rewrite(byte[] reply) => rewrite!(reply);

    internal void Report() => _struck.TrySetResult();
}
