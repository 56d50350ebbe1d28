using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Requests;

/// <summary>A request for a change, or the part of a transaction, as it came.</summary>
/// <param name="Op">One of those that <see cref="IsKnown"/> names, or <see cref="OpCode.SetAcl"/>.</param>
/// <param name="Path">As it came.</param>
/// <param name="Data">Of a creation, or to be set.</param>
/// <param name="Acl">Of a creation, or to be set.</param>
/// <param name="Flags">Of a creation.</param>
/// <param name="Ttl">Of a creation with a time to live, in ms; otherwise -1.</param>
/// <param name="Version">Which the node must have; -1 for any.</param>
internal readonly record struct ChangeRequest(
    OpCode Op,
    string Path,
    byte[]? Data,
    IReadOnlyList<Acl> Acl,
    int Flags,
    long Ttl,
    int Version
)
{
    // vector<ACL> with the one entry int perms=31, ustring "world", ustring "anyone"
    private static ReadOnlySpan<byte> OpenAcl => "\0\0\0\u0001\0\0\0\u001f\0\0\0\u0005world\0\0\0\u0006anyone"u8;

    internal static bool IsKnown(OpCode op) =>
        op
            is OpCode.Create
                or OpCode.Create2
                or OpCode.CreateContainer
                or OpCode.CreateTtl
                or OpCode.Delete
                or OpCode.SetData
                or OpCode.Check;

    internal static ChangeRequest Read(OpCode op, ref JuteReader reader)
    {
        string path = reader.ReadPath();
        if (op is OpCode.Delete or OpCode.Check)
        {
            return new ChangeRequest(op, path, null, [], 0, -1, reader.ReadInt());
        }

        if (op == OpCode.SetAcl)
        {
            return new ChangeRequest(op, path, null, ReadAcl(ref reader), 0, -1, reader.ReadInt());
        }

        byte[]? data = reader.ReadNullableBuffer();
        if (op == OpCode.SetData)
        {
            return new ChangeRequest(op, path, data, [], 0, -1, reader.ReadInt());
        }

        IReadOnlyList<Acl> acl = ReadAcl(ref reader);
        int flags = reader.ReadInt();
        return new ChangeRequest(op, path, data, acl, flags, op == OpCode.CreateTtl ? reader.ReadLong() : -1, -1);
    }

    /// <summary>Almost every node is open to all: its list is recognized by its bytes, and exists once.</summary>
    internal static IReadOnlyList<Acl> ReadAcl(ref JuteReader reader) => reader.TrySkip(OpenAcl) ? ZooKeeper.Acl.Open : reader.ReadAcl();

    /// <summary>
    /// Reads a part of a transaction. There the flag for a container is enough to make one, and a creation with a flag that does not fit makes the
    /// whole transaction unreadable.
    /// </summary>
    internal static ChangeRequest ReadPart(OpCode op, ref JuteReader reader)
    {
        if (!IsKnown(op))
        {
            throw new ProtocolException($"a transaction with a part of type {(int)op}");
        }

        ChangeRequest part = Read(op, ref reader);
        return op is not (OpCode.Create or OpCode.Create2 or OpCode.CreateContainer) ? part
            : (CreateMode)part.Flags is >= CreateMode.Persistent and <= CreateMode.EphemeralSequential ? part
            : (CreateMode)part.Flags == CreateMode.Container ? part with { Op = OpCode.CreateContainer }
            : throw new ProtocolException($"a part of type {(int)op} with the flags {part.Flags}");
    }
}
