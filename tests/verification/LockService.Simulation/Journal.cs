using System.Globalization;
using System.Text;
using LockService.EmbeddedStore.Requests;
using LockService.Simulation.Machines;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Simulation;

/// <summary>
/// A human-readable trace of one simulated run: ZooKeeper traffic, faults, log messages and client results. The same seed produces the same
/// text.
/// </summary>
internal sealed class Journal(Scheduler scheduler, TextWriter text)
{
    internal void Write(string who, string what) =>
        text.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"{new TimeSpan(scheduler.Now).TotalMilliseconds, 12:F3} {who}: {what}")
        );

    /// <summary>Records a frame that reached the server. Null means that the connection closed.</summary>
    internal void Asked(string who, byte[]? frame) => Write(who, $"-> {(frame is null ? "(closed)" : Request(frame))}");

    /// <summary>Records a frame that reached a session. Null means that the connection closed.</summary>
    internal void Answered(string who, byte[]? frame) => Write(who, $"<- {(frame is null ? "(closed)" : Response(frame))}");

    private static string Request(byte[] frame)
    {
        var reader = new JuteReader(frame);
        int xid = reader.ReadInt();
        var op = (OpCode)reader.ReadInt();
        try
        {
            return xid == 0 ? "connect" : $"{xid} {op} {Body(op, ref reader)}";
        }
        catch (ProtocolException)
        {
            return $"{xid} {op}";
        }
    }

    private static string Body(OpCode op, ref JuteReader reader)
    {
        if (op is OpCode.Multi or OpCode.MultiRead)
        {
            var parts = new List<string>();
            while (MultiHeader.TryRead(ref reader, out OpCode part))
            {
                if (op == OpCode.MultiRead)
                {
                    parts.Add($"{part} {reader.ReadString()}");
                    reader.ReadBool();
                }
                else
                {
                    WriteRequest change = WriteRequest.Read(part, ref reader);
                    parts.Add($"{part} {Text(change)}");
                }
            }

            return string.Join(", ", parts);
        }

        return WriteRequest.IsAllowedInMulti(op) ? Text(WriteRequest.Read(op, ref reader))
            : op is OpCode.Ping or OpCode.CloseSession or OpCode.SetWatches or OpCode.SetWatches2 ? ""
            : reader.ReadString();
    }

    /// <summary>Formats a write. JSON data is included, because it shows the holders and waiters.</summary>
    private static string Text(in WriteRequest change) =>
        $"{change.Path} {change.Version}{(change.Data is [(byte)'{', ..] data ? $" {Encoding.UTF8.GetString(data)}" : "")}";

    private static string Response(byte[] frame)
    {
        var reader = new JuteReader(frame);
        int xid = reader.ReadInt();
        if (xid == 0)
        {
            return string.Create(CultureInfo.InvariantCulture, $"connected: timeout {reader.ReadInt()}, session {reader.ReadLong():x}");
        }

        long zxid = reader.ReadLong();
        var error = (ErrorCode)reader.ReadInt();
        if (xid == Xid.Notification)
        {
            var type = (WatchEventType)reader.ReadInt();
            reader.ReadInt();
            return string.Create(CultureInfo.InvariantCulture, $"{type} {reader.ReadString()} in {zxid}");
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{xid} {error} at {zxid}{(reader.Remaining >= 8 && error == ErrorCode.Ok ? Failure(reader) : "")}"
        );
    }

    /// <summary>
    /// If the reply is that of a failed multi, describes the operation that failed. Returns an empty string for any other reply.
    /// </summary>
    private static string Failure(JuteReader reader)
    {
        // Only the reply to a failed multi begins with: int type -1, bool done 0, int err.
        if (reader.Remaining < 9 || reader.ReadInt() != -1 || reader.ReadBool())
        {
            return "";
        }

        for (int part = 0; reader.Remaining >= 8; part++)
        {
            // Each result has a MultiHeader (type, done, err) and then its own err. Skip the header's err, read the result's err, and then
            // skip the type and done fields of the next header.
            reader.ReadInt();
            int error = reader.ReadInt();
            if (error is not 0 and not (int)ErrorCode.RuntimeInconsistency)
            {
                return $", rejected at part {part}: {(ErrorCode)error}";
            }

            if (reader.Remaining >= 5)
            {
                reader.ReadInt();
                reader.ReadBool();
            }
        }

        return "";
    }
}
