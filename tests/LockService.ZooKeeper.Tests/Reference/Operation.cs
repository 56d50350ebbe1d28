namespace LockService.ZooKeeper.Tests.Reference;

/// <summary>A request that both clients can send. Its path is relative to the client's own root.</summary>
internal closed record Operation
{
    private static readonly string[] s_paths = ["/a", "/b", "/a/c", "/a/é 日本", "/b/c", "/a/c/d"];

    private static readonly CreateMode[] s_modes =
    [
        CreateMode.Persistent,
        CreateMode.Persistent,
        CreateMode.Persistent,
        CreateMode.Ephemeral,
        CreateMode.PersistentSequential,
        CreateMode.EphemeralSequential,
    ];

    /// <summary>Draws from few paths and versions, so that requests often conflict. Each reply fits in one TCP segment on loopback.</summary>
    internal static Operation Draw(Random random) =>
        random.Next(10) switch
        {
            < 5 => DrawWrite(random, random.Next(4)),
            5 => new Multi([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => DrawWrite(random, random.Next(5)))]),
            _ => new Read(random.GetItems(s_paths, 1)[0], (ReadKind)random.Next(3), Watches: random.Next(2) == 0),
        };

    private static Write DrawWrite(Random random, int kind)
    {
        string path = random.GetItems(s_paths, 1)[0];
        int version = random.Next(2) == 0 ? -1 : random.Next(2);
        byte[] data = new byte[random.GetItems([0, 1, 20, 5_000], 1)[0]];
        random.NextBytes(data);
        return kind switch
        {
            < 2 => new Create(path, data, random.GetItems(s_modes, 1)[0]),
            2 => new Delete(path, version),
            3 => new SetData(path, data, version),
            _ => new Check(path, version),
        };
    }

    internal closed record Write : Operation;

    internal sealed record Create(string Path, byte[] Data, CreateMode Mode) : Write;

    internal sealed record Delete(string Path, int Version) : Write;

    internal sealed record SetData(string Path, byte[] Data, int Version) : Write;

    /// <summary>Valid only in a <see cref="Multi"/>.</summary>
    internal sealed record Check(string Path, int Version) : Write;

    internal sealed record Multi(Write[] Parts) : Operation;

    internal sealed record Read(string Path, ReadKind Kind, bool Watches) : Operation;
}

internal enum ReadKind
{
    Exists,
    Data,
    Children,
}

/// <summary>What a client returned.</summary>
/// <param name="Error">The server's error code.</param>
/// <param name="Value">The created path, the data, the children, or the results of a transaction's parts.</param>
/// <param name="Stat">The znode's metadata, if the reply has it.</param>
internal sealed record Outcome(ErrorCode Error, string? Value = null, Stat? Stat = null)
{
    internal static Outcome Missing { get; } = new(ErrorCode.NoNode);

    internal static Outcome OfData(ReadOnlySpan<byte> data, Stat stat) => new(ErrorCode.Ok, Convert.ToBase64String(data), stat);

    internal static Outcome OfChildren(IEnumerable<string> names, Stat stat) =>
        new(ErrorCode.Ok, string.Join(',', names.Order(StringComparer.Ordinal)), stat);

    internal static Outcome OfParts(IEnumerable<Outcome> parts) =>
        new(ErrorCode.Ok, string.Join(',', parts.Select(part => part.Portable())));

    /// <summary>Removes what differs between two trees with the same history: zxids, times, and the id of the owning session.</summary>
    internal Outcome Portable() =>
        Stat is { } stat
            ? this with
            {
                Stat = stat with
                {
                    CreatedZxid = 0,
                    ModifiedZxid = Math.Sign(stat.ModifiedZxid - stat.CreatedZxid),
                    ChildrenZxid = Math.Sign(stat.ChildrenZxid - stat.ModifiedZxid),
                    CreatedAt = 0,
                    ModifiedAt = 0,
                    EphemeralOwner = stat.EphemeralOwner == 0 ? 0 : 1,
                },
            }
            : this;
}
