namespace LockService.Testing;

/// <summary>Well-formed lease ids that were never granted. The service reports them as lost, whereas other text is a bad request.</summary>
public static class UnknownLeases
{
    /// <summary>A lease on the lock <c>unknown</c>.</summary>
    public const string OfLock = $"l{Secret}.unknown";

    /// <summary>A lease on a queue message.</summary>
    public const string OfMessage = "00000000000000000000000000000000-6d0e2c97b1f04a35-7e3a91c4-5-42";

    private const string Secret = "AAAAAAAAAAAAAAAAAAAAAA";

    /// <summary>Returns a lease that suits the operations at a path, such as <c>/v1/locks/report/renew</c>.</summary>
    public static string For(string path) =>
        path?.Split('/') switch
        {
            [_, _, "queues", ..] => OfMessage,
            [_, _, not "leases" and var kind, var name, ..] => $"{kind[0]}{Secret}.{name}",
            _ => OfLock,
        };
}
