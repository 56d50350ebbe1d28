namespace LockService.ZooKeeper.Protocol;

// reconfig (16): ustring joining, ustring leaving, ustring newMembers, long curConfigId (-1 = any); reply: buffer configuration, Stat
internal readonly struct ReconfigMessage(string? joining, string? leaving, long version) : IMessage<NodeData>
{
    public OpCode Op => OpCode.Reconfig;

    public void WriteTo(JuteWriter writer)
    {
        // Unused fields must be null, not empty: the server reads an empty member list as a configuration with no servers.
        writer.WriteNullableString(joining);
        writer.WriteNullableString(leaving);
        writer.WriteNullableString(null);
        writer.WriteLong(version);
    }

    public NodeData ReadFrom(ref JuteReader reader) => new(reader.ReadBuffer(), reader.ReadStat());
}
