namespace LockService.ZooKeeper.Protocol;

// removeWatches (18): ustring path, int watcherType; reply: nothing, or NoWatcher, which counts as success
internal readonly struct RemoveWatchesMessage(string serverPath) : IMessage<Nothing>
{
    private const int AnyType = 3;

    public OpCode Op => OpCode.RemoveWatches;

    public void WriteTo(JuteWriter writer)
    {
        writer.WriteString(serverPath);
        writer.WriteInt(AnyType);
    }

    public Nothing ReadFrom(ref JuteReader reader) => default;

    public bool TryReadError(ErrorCode error, out Nothing reply)
    {
        reply = default;
        return error == ErrorCode.NoWatcher;
    }
}
