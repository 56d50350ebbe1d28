namespace LockService.ZooKeeper;

/// <summary>The host and port of one ZooKeeper server. The host name is resolved again for every connection attempt.</summary>
/// <param name="Host">A host name or an address.</param>
/// <param name="Port">The client port, 1 to 65535.</param>
public sealed record ServerName(string Host, int Port)
{
    /// <inheritdoc/>
    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
