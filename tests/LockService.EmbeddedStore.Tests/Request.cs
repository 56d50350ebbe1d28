using System.Text;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests;

/// <summary>A request that can be sent to either server. The operation determines which properties are used.</summary>
/// <param name="Op">The operation. <see cref="OpCode.Error"/> means that the client disconnects instead of sending a request.</param>
internal sealed record Request(OpCode Op)
{
    /// <summary>The index of the client that sends the request.</summary>
    internal int Client { get; init; }

    /// <summary>The path, or the scheme for an auth request.</summary>
    internal string? Path { get; init; }

    internal byte[]? Data { get; init; }

    internal IReadOnlyList<Acl> Acl { get; init; } = ZooKeeper.Acl.Open;

    /// <summary>The expected version, the create flags, or the watch mode or type.</summary>
    internal int Number { get; init; } = -1;

    /// <summary>
    /// For createTTL, the time to live. For setWatches, the last zxid that the client saw, as a server-independent number (see
    /// <c>ZxidNumbers</c>).
    /// </summary>
    internal long TtlOrZxid { get; init; }

    internal bool Watch { get; init; }

    /// <summary>The operations of a multi or multiRead request.</summary>
    internal IReadOnlyList<Request> Parts { get; init; } = [];

    /// <summary>For setWatches, one list of paths per kind of watch.</summary>
    internal IReadOnlyList<string[]> Watches { get; init; } = [];

    /// <summary>Selects a bit of the body to flip. 0 flips none.</summary>
    internal int FlippedBit { get; init; }

    /// <summary>The number of bytes to cut off the end of the body.</summary>
    internal int TruncatedBytes { get; init; }

    /// <summary>
    /// Whether the request must be sent alone, because the results would otherwise depend on timing. Apache ZooKeeper responds to some of
    /// these requests out of order, and closes the connection after others. It also checks the requests that follow a setACL against the
    /// old ACL until the setACL has been applied.
    /// </summary>
    internal bool MustNotBePipelined =>
        Op is OpCode.Error or OpCode.CloseSession or OpCode.Auth or OpCode.Sasl or OpCode.SetAcl or OpCode.Check || (int)Op > 107;

    /// <summary>Whether the server closes the connection after its response.</summary>
    internal bool ClosesConnection => Op is OpCode.CloseSession or OpCode.Check || (int)Op > 107;

    /// <summary>Returns the same request with its paths moved under another root.</summary>
    internal Request Below(string root) =>
        this with
        {
            Path = Below(root, Path),
            Parts = [.. Parts.Select(part => part.Below(root))],
            Watches = [.. Watches.Select(paths => paths.Select(path => Below(root, path)!).ToArray())],
        };

    /// <summary>Serializes the request.</summary>
    /// <param name="writer">Receives the frame, including its length.</param>
    /// <param name="xid">The request id.</param>
    /// <param name="sinceZxid">For setWatches, this server's zxid that corresponds to <see cref="TtlOrZxid"/>.</param>
    internal void WriteTo(JuteWriter writer, int xid, long sinceZxid = 0)
    {
        int frame = writer.BeginFrame();
        writer.WriteInt(xid);
        writer.WriteInt((int)Op);
        int body = writer.Length;
        WriteBody(writer, sinceZxid);
        writer.Rewind(Math.Max(body, writer.Length - TruncatedBytes));
        if (FlippedBit != 0 && writer.Length > body)
        {
            byte[] bytes = writer.Written[body..].ToArray();
            bytes[FlippedBit / 8 % bytes.Length] ^= (byte)(1 << (FlippedBit % 8));
            writer.Rewind(body);
            writer.WriteRaw(bytes);
        }

        writer.EndFrame(frame);
    }

    public override string ToString()
    {
        var text = new StringBuilder($"client {Client}: {Op} {Path}");
        text.Append(Data is null ? "" : $" data={Convert.ToHexString(Data.AsSpan(0, Math.Min(Data.Length, 20)))}")
            .Append(
                ReferenceEquals(Acl, ZooKeeper.Acl.Open)
                    ? ""
                    : $" acl=[{string.Join(", ", Acl.Select(entry => $"{(int)entry.Permissions} {entry.Scheme}:{entry.Id}"))}]"
            )
            .Append(Number == -1 ? "" : $" number={Number}")
            .Append(TtlOrZxid == 0 ? "" : $" long={TtlOrZxid}")
            .Append(Watch ? " watch" : "")
            .Append(FlippedBit == 0 ? "" : $" with bit {FlippedBit} wrong")
            .Append(TruncatedBytes == 0 ? "" : $" without its last {TruncatedBytes} bytes")
            .Append(Watches.Count == 0 ? "" : $" [{string.Join(" | ", Watches.Select(paths => string.Join(' ', paths)))}]");
        foreach (Request part in Parts)
        {
            text.Append("\n      ").Append(part);
        }

        return text.ToString();
    }

    private static string? Below(string root, string? path) =>
        path is "/" ? root
        : path is ['/', ..] ? root + path
        : path;

    private void WriteBody(JuteWriter writer, long sinceZxid)
    {
        switch (Op)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                writer.WriteNullableString(Path);
                writer.WriteNullableBuffer(Data);
                writer.WriteAcl(Acl);
                writer.WriteInt(Number);
                if (Op == OpCode.CreateTtl)
                {
                    writer.WriteLong(TtlOrZxid);
                }

                break;
            case OpCode.SetData:
                writer.WriteNullableString(Path);
                writer.WriteNullableBuffer(Data);
                writer.WriteInt(Number);
                break;
            case OpCode.SetAcl:
                writer.WriteNullableString(Path);
                writer.WriteAcl(Acl);
                writer.WriteInt(Number);
                break;
            case OpCode.Delete or OpCode.Check or OpCode.AddWatch or OpCode.CheckWatches or OpCode.RemoveWatches:
                writer.WriteNullableString(Path);
                writer.WriteInt(Number);
                break;
            case OpCode.Exists or OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2:
                writer.WriteNullableString(Path);
                writer.WriteBool(Watch);
                break;
            case OpCode.GetAcl or OpCode.Sync:
                writer.WriteNullableString(Path);
                break;
            case OpCode.Multi or OpCode.MultiRead:
                foreach (Request part in Parts)
                {
                    MultiHeader.Write(writer, part.Op);
                    part.WriteBody(writer, sinceZxid);
                }

                MultiHeader.WriteEnd(writer);
                break;
            case OpCode.SetWatches or OpCode.SetWatches2:
                writer.WriteLong(sinceZxid);
                foreach (string[] paths in Watches)
                {
                    writer.WriteStrings(paths);
                }

                break;
            case OpCode.Auth:
                writer.WriteInt(0);
                writer.WriteNullableString(Path);
                writer.WriteNullableBuffer(Data);
                break;
            case OpCode.Sasl:
                writer.WriteNullableBuffer(Data);
                break;
        }
    }
}
