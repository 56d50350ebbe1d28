using System.Text;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Tests.Wire;

/// <summary>One request of one client, the same for all servers. Which members count depends on the operation.</summary>
/// <param name="Op">The operation; <see cref="OpCode.Error"/> drops the connection instead of sending something.</param>
internal sealed record Request(OpCode Op)
{
    /// <summary>Which of the clients sends it.</summary>
    internal int Client { get; init; }

    /// <summary>A path, or the scheme of an authentication.</summary>
    internal string? Path { get; init; }

    internal byte[]? Data { get; init; }

    internal IReadOnlyList<Acl> Acl { get; init; } = ZooKeeper.Acl.Open;

    /// <summary>A version, flags, the mode or the type of a watch.</summary>
    internal int Number { get; init; } = -1;

    /// <summary>A time to live; or the number of the last transaction before the watches were set that are set again.</summary>
    internal long Long { get; init; }

    internal bool Watch { get; init; }

    /// <summary>Of a transaction, or of a batch of reads.</summary>
    internal IReadOnlyList<Request> Parts { get; init; } = [];

    /// <summary>Watches to be set again, by their kinds.</summary>
    internal IReadOnlyList<string[]> Watches { get; init; } = [];

    /// <summary>Which bit of the body is wrong; 0 for none.</summary>
    internal int WrongBit { get; init; }

    /// <summary>So many bytes are missing at the end.</summary>
    internal int Missing { get; init; }

    /// <summary>
    /// Whether nothing else may be on the way. Apache ZooKeeper answers some requests before others that came earlier, ends the connection after
    /// some, and judges what follows a changed access control list by the old one until the change is carried out.
    /// </summary>
    internal bool IsAlone =>
        Op is OpCode.Error or OpCode.CloseSession or OpCode.Auth or OpCode.Sasl or OpCode.SetAcl or OpCode.Check || (int)Op > 107;

    /// <summary>Whether the server closes the connection after its answer.</summary>
    internal bool IsLast => Op is OpCode.CloseSession or OpCode.Check || (int)Op > 107;

    /// <summary>The same request, with another node for the root.</summary>
    internal Request Below(string root) =>
        this with
        {
            Path = Below(root, Path),
            Parts = [.. Parts.Select(part => part.Below(root))],
            Watches = [.. Watches.Select(paths => paths.Select(path => Below(root, path)!).ToArray())],
        };

    /// <param name="writer">Gets the whole frame.</param>
    /// <param name="xid">The number of the request.</param>
    /// <param name="sinceZxid">What <see cref="Long"/> means for this server, if it is the number of a transaction.</param>
    internal void WriteTo(JuteWriter writer, int xid, long sinceZxid = 0)
    {
        int frame = writer.BeginFrame();
        writer.WriteInt(xid);
        writer.WriteInt((int)Op);
        int body = writer.Length;
        WriteBody(writer, sinceZxid);
        writer.Rewind(Math.Max(body, writer.Length - Missing));
        if (WrongBit != 0 && writer.Length > body)
        {
            byte[] bytes = writer.Written[body..].ToArray();
            bytes[WrongBit / 8 % bytes.Length] ^= (byte)(1 << (WrongBit % 8));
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
            .Append(Long == 0 ? "" : $" long={Long}")
            .Append(Watch ? " watch" : "")
            .Append(WrongBit == 0 ? "" : $" with bit {WrongBit} wrong")
            .Append(Missing == 0 ? "" : $" without its last {Missing} bytes")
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
                    writer.WriteLong(Long);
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
            case OpCode.GetAcl or OpCode.Sync or OpCode.GetEphemerals or OpCode.GetAllChildrenNumber:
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
