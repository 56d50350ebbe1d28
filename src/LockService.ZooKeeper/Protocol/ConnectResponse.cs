namespace LockService.ZooKeeper.Protocol;

// ConnectResponse (no header): int protocolVersion=0, int timeOut(ms), long sessionId, buffer passwd, bool readOnly (since 3.4)
internal readonly record struct ConnectResponse(int TimeoutMs, long SessionId, byte[] Password, bool ReadOnly)
{
    internal static ConnectResponse ReadFrom(ref JuteReader reader)
    {
        reader.ReadInt();
        return new ConnectResponse(reader.ReadInt(), reader.ReadLong(), reader.ReadBuffer(), reader.Remaining > 0 && reader.ReadBool());
    }
}
