using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Tests;

/// <summary>Shows which watches the server holds, so that tests can detect a leak.</summary>
internal static class ServerWatches
{
    /// <summary>Asks the connected server whether it holds any watch for this client on a path.</summary>
    internal static Task<bool> HasWatchAsync(this ZooKeeperClient client, string path) =>
        client.Send<CheckWatchesMessage, bool>(new CheckWatchesMessage(client.ServerPath(path)), path, CancellationToken.None);

    // checkWatches (17): the same request and reply as removeWatches
    private readonly struct CheckWatchesMessage(string serverPath) : IMessage<bool>
    {
        public OpCode Op => OpCode.CheckWatches;

        public void WriteTo(JuteWriter writer) => new RemoveWatchesMessage(serverPath).WriteTo(writer);

        public bool ReadFrom(ref JuteReader reader) => true;

        public bool TryReadError(ErrorCode error, out bool reply)
        {
            reply = false;
            return error == ErrorCode.NoWatcher;
        }
    }
}
