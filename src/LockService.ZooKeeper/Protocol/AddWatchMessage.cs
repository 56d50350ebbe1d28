namespace LockService.ZooKeeper.Protocol;

// addWatch (106): ustring path, int mode (0 persistent, 1 persistent recursive); reply: int 0. The znode need not exist.
internal readonly struct AddWatchMessage(string serverPath) : IMessage<Nothing>
{
    private const int Recursive = 1;

    public OpCode Op => OpCode.AddWatch;

    public void WriteTo(JuteWriter writer)
    {
        writer.WriteString(serverPath);
        writer.WriteInt(Recursive);
    }

    public Nothing ReadFrom(ref JuteReader reader) => default;

    public WatchKind? KeptWatch(ErrorCode error) => WatchKind.Recursive;
}
