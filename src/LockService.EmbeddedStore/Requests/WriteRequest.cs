using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Requests;

/// <summary>A parsed write request, or one operation of a multi request. It has not been validated yet.</summary>
/// <param name="Op">An operation for which <see cref="IsAllowedInMulti"/> is true, or <see cref="OpCode.SetAcl"/>.</param>
/// <param name="Data">The data, for create and setData.</param>
/// <param name="Acl">The ACL, for create and setACL.</param>
/// <param name="Flags">The <see cref="CreateMode"/>, for create.</param>
/// <param name="Ttl">The time to live in milliseconds for createTTL, otherwise -1.</param>
/// <param name="Version">The expected version of the znode, or -1 for any version.</param>
internal readonly record struct WriteRequest(OpCode Op, string Path, byte[]? Data, IReadOnlyList<Acl> Acl, int Flags, long Ttl, int Version)
{
    // vector<ACL> with the one entry int perms=31, ustring "world", ustring "anyone"
    private static ReadOnlySpan<byte> OpenAcl => "\0\0\0\u0001\0\0\0\u001f\0\0\0\u0005world\0\0\0\u0006anyone"u8;

    internal static bool IsAllowedInMulti(OpCode op) =>
        op
            is OpCode.Create
                or OpCode.Create2
                or OpCode.CreateContainer
                or OpCode.CreateTtl
                or OpCode.Delete
                or OpCode.SetData
                or OpCode.Check;

    internal static WriteRequest Read(OpCode op, ref JuteReader reader)
    {
        string path = reader.ReadPath();
        if (op is OpCode.Delete or OpCode.Check)
        {
            return new WriteRequest(op, path, null, [], 0, -1, reader.ReadInt());
        }

        if (op == OpCode.SetAcl)
        {
            return new WriteRequest(op, path, null, ReadAcl(ref reader), 0, -1, reader.ReadInt());
        }

        byte[]? data = reader.ReadNullableBuffer();
        if (op == OpCode.SetData)
        {
            return new WriteRequest(op, path, data, [], 0, -1, reader.ReadInt());
        }

        IReadOnlyList<Acl> acl = ReadAcl(ref reader);
        int flags = reader.ReadInt();
        return new WriteRequest(op, path, data, acl, flags, op == OpCode.CreateTtl ? reader.ReadLong() : -1, -1);
    }

    /// <summary>
    /// Reads an ACL. Almost every znode has the open ACL, so that one is matched by its bytes and shared instead of allocated.
    /// </summary>
    internal static IReadOnlyList<Acl> ReadAcl(ref JuteReader reader) => reader.TrySkip(OpenAcl) ? ZooKeeper.Acl.Open : reader.ReadAcl();

    /// <summary>
    /// Reads one operation of a multi request. As in ZooKeeper, the container flag alone turns a create into a createContainer, and a
    /// create with an invalid flag makes the whole request malformed.
    /// </summary>
    internal static WriteRequest ReadMultiOperation(OpCode op, ref JuteReader reader)
    {
        if (!IsAllowedInMulti(op))
        {
            throw new ProtocolException($"a multi request with an operation of type {(int)op}");
        }

        WriteRequest part = Read(op, ref reader);
        if (op is not (OpCode.Create or OpCode.Create2 or OpCode.CreateContainer))
        {
            return part;
        }

        return (CreateMode)part.Flags switch
        {
            >= CreateMode.Persistent and <= CreateMode.EphemeralSequential => part,
            CreateMode.Container => part with { Op = OpCode.CreateContainer },
            _ => throw new ProtocolException($"an operation of type {(int)op} with the flags {part.Flags}"),
        };
    }
}
