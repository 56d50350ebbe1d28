namespace LockService.ZooKeeper.Protocol;

// GetSASLRequest: buffer token. Reply: buffer token, which is null if the server has no SASL provider.
internal readonly record struct SaslMessage(byte[] Token)
{
    internal void WriteTo(JuteWriter writer, int xid)
    {
        int frame = writer.BeginFrame();
        writer.WriteInt(xid);
        writer.WriteInt((int)OpCode.Sasl);
        writer.WriteBuffer(Token);
        writer.EndFrame(frame);
    }
}
