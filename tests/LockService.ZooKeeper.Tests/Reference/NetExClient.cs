using LockService.Testing;
using org.apache.zookeeper;
using NetEx = org.apache.zookeeper;

namespace LockService.ZooKeeper.Tests.Reference;

/// <summary>Sends operations through ZooKeeperNetEx.</summary>
internal sealed class NetExClient : IAsyncDisposable
{
    private readonly NetEx.ZooKeeper _client;
    private readonly List<Recorder> _watches = [];

    internal NetExClient(string servers)
    {
        // By default, the package writes a log file into the working directory.
        NetEx.ZooKeeper.LogToFile = false;
        NetEx.ZooKeeper.LogToTrace = false;
        _client = new(servers, sessionTimeout: 60_000, new Recorder());
    }

    public async ValueTask DisposeAsync() => await _client.closeAsync();

    /// <exception cref="KeeperException.ConnectionLossException">The package has dropped its connection.</exception>
    internal async Task<Outcome> SendAsync(Operation operation)
    {
        try
        {
            switch (operation)
            {
                case Operation.Create(var path, var data, var mode):
                    return new(ErrorCode.Ok, await _client.createAsync(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, ModeOf(mode)));
                case Operation.Delete(var path, var version):
                    await _client.deleteAsync(path, version);
                    return new(ErrorCode.Ok);
                case Operation.SetData(var path, var data, var version):
                    return new(ErrorCode.Ok, Stat: StatOf(await _client.setDataAsync(path, data, version)));
                case Operation.Multi(var parts):
                    return Outcome.OfParts((await _client.multiAsync([.. parts.Select(OpOf)])).Select(OutcomeOf));
                default:
                    return await ReadAsync((Operation.Read)operation);
            }
        }
        catch (KeeperException e) when (e is not KeeperException.ConnectionLossException)
        {
            int? failed = e.getResults()?.FindIndex(part => ((OpResult.ErrorResult)part).getErr() != 0);
            return new((ErrorCode)e.getCode(), failed is null ? null : $"part {failed}");
        }
    }

    /// <inheritdoc cref="OwnClient.EventsAsync"/>
    internal async Task<WatchEvent?[]> EventsAsync()
    {
        // The package delivers events in order, but independently of replies. So cause a last event, and wait for it.
        var last = new Recorder();
        await _client.existsAsync("/last", last);
        await _client.createAsync("/last", [], ZooDefs.Ids.OPEN_ACL_UNSAFE, NetEx.CreateMode.PERSISTENT);
        await Eventually.TrueAsync("the last event arrives", () => last.Event is not null);
        return [.. _watches.Select(watch => watch.Event)];
    }

    private static NetEx.CreateMode ModeOf(CreateMode mode) =>
        mode switch
        {
            CreateMode.Ephemeral => NetEx.CreateMode.EPHEMERAL,
            CreateMode.PersistentSequential => NetEx.CreateMode.PERSISTENT_SEQUENTIAL,
            CreateMode.EphemeralSequential => NetEx.CreateMode.EPHEMERAL_SEQUENTIAL,
            _ => NetEx.CreateMode.PERSISTENT,
        };

    private static Op OpOf(Operation.Write part) =>
        part switch
        {
            Operation.Create(var path, var data, var mode) => Op.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, ModeOf(mode)),
            Operation.Delete(var path, var version) => Op.delete(path, version),
            Operation.SetData(var path, var data, var version) => Op.setData(path, data, version),
            Operation.Check(var path, var version) => Op.check(path, version),
        };

    private static Outcome OutcomeOf(OpResult part) =>
        part switch
        {
            // Like the Java client, the package leaves the chroot in this path.
            OpResult.CreateResult created => new(ErrorCode.Ok, created.getPath()[created.getPath().IndexOf('/', 1)..]),
            OpResult.SetDataResult set => new(ErrorCode.Ok, Stat: StatOf(set.getStat())),
            _ => new(ErrorCode.Ok),
        };

    private static Stat StatOf(NetEx.data.Stat stat) =>
        new(
            stat.getCzxid(),
            stat.getMzxid(),
            stat.getCtime(),
            stat.getMtime(),
            stat.getVersion(),
            stat.getCversion(),
            stat.getAversion(),
            stat.getEphemeralOwner(),
            stat.getDataLength(),
            stat.getNumChildren(),
            stat.getPzxid()
        );

    private async Task<Outcome> ReadAsync(Operation.Read read)
    {
        Recorder? watch = read.Watches ? new Recorder() : null;
        Outcome outcome;
        switch (read.Kind)
        {
            case ReadKind.Exists:
                outcome = await _client.existsAsync(read.Path, watch) is { } stat ? new(ErrorCode.Ok, Stat: StatOf(stat)) : Outcome.Missing;
                break;
            case ReadKind.Data:
                DataResult node = await _client.getDataAsync(read.Path, watch);
                outcome = Outcome.OfData(node.Data, StatOf(node.Stat));
                break;
            default:
                ChildrenResult children = await _client.getChildrenAsync(read.Path, watch);
                outcome = Outcome.OfChildren(children.Children, StatOf(children.Stat));
                break;
        }

        if (watch is not null)
        {
            _watches.Add(watch);
        }

        return outcome;
    }

    private sealed class Recorder : Watcher
    {
        internal new WatchEvent? Event { get; private set; }

        public override Task process(WatchedEvent @event)
        {
            if (@event.get_Type() != Watcher.Event.EventType.None)
            {
                Event = new WatchEvent((WatchEventType)@event.get_Type(), @event.getPath());
            }

            return Task.CompletedTask;
        }
    }
}
