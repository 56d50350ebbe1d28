namespace LockService.ZooKeeper.Protocol;

// MultiHeader: int type, bool done, int err. It precedes each operation of a multi with done=0. A header with type -1 and done=1 ends the
// list.
internal static class MultiHeader
{
    internal static void Write(JuteWriter writer, OpCode type) => Write(writer, type, done: false);

    internal static void WriteEnd(JuteWriter writer) => Write(writer, OpCode.Error, done: true);

    /// <summary>Writes the header that precedes a successful operation's result.</summary>
    internal static void WriteResult(JuteWriter writer, OpCode type) => Write(writer, type, done: false, ErrorCode.Ok);

    /// <summary>Writes the complete result of an operation that failed, was not attempted, or was rolled back.</summary>
    internal static void WriteError(JuteWriter writer, ErrorCode error)
    {
        Write(writer, OpCode.Error, done: false, error);
        writer.WriteInt((int)error);
    }

    /// <returns>False at the end of the list.</returns>
    internal static bool TryRead(ref JuteReader reader, out OpCode type)
    {
        type = (OpCode)reader.ReadInt();
        bool done = reader.ReadBool();
        reader.ReadInt();
        return !done;
    }

    private static void Write(JuteWriter writer, OpCode type, bool done, ErrorCode error = (ErrorCode)(-1))
    {
        writer.WriteInt((int)type);
        writer.WriteBool(done);
        writer.WriteInt((int)error);
    }
}
