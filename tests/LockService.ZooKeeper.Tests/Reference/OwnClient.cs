using LockService.Testing;

namespace LockService.ZooKeeper.Tests.Reference;

/// <summary>Sends operations through this project's client.</summary>
internal sealed class OwnClient(string servers) : IAsyncDisposable
{
    private readonly ZooKeeperClient _client = new(PatientOptions.For(servers));
    private readonly List<Watch> _watches = [];

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    internal async Task<Outcome> SendAsync(Operation operation)
    {
        try
        {
            switch (operation)
            {
                case Operation.Create(var path, var data, var mode):
                    return new(ErrorCode.Ok, (await _client.CreateAsync(path, data, mode)).Path);
                case Operation.Delete(var path, var version):
                    await _client.DeleteAsync(path, version);
                    return new(ErrorCode.Ok);
                case Operation.SetData(var path, var data, var version):
                    return new(ErrorCode.Ok, Stat: await _client.SetDataAsync(path, data, version));
                case Operation.Multi(var parts):
                    return await CommitAsync(parts);
                default:
                    return await ReadAsync((Operation.Read)operation);
            }
        }
        catch (RequestRejectedException e)
        {
            return new(e.Code);
        }
    }

    /// <summary>The event of each watch, in the order in which the watches were set; null for a watch that has not fired.</summary>
    internal async Task<WatchEvent?[]> EventsAsync()
    {
        // The server sends a session's pending events before its next reply.
        await _client.SyncAsync("/");
        List<WatchEvent?> events = [];
        foreach (Watch watch in _watches)
        {
            events.Add(watch.Changed.IsCompleted ? await watch.Changed : null);
        }

        return [.. events];
    }

    private async Task<Outcome> CommitAsync(Operation.Write[] parts)
    {
        Transaction transaction = parts.Aggregate(new Transaction(), (all, part) => part switch
            {
                Operation.Create(var path, var data, var mode) => all.Create(path, data, mode),
                Operation.Delete(var path, var version) => all.Delete(path, version),
                Operation.SetData(var path, var data, var version) => all.SetData(path, data, version),
                Operation.Check(var path, var version) => all.Check(path, version),
            });
        TransactionResult result = await _client.CommitAsync(transaction);
        if (!result.Committed)
        {
            return new(result.Error, $"part {result.FailedIndex}");
        }

        // The protocol of ZooKeeper 3.4 returns no metadata for a new znode.
        return Outcome.OfParts(result.Parts.Select(part => new Outcome(ErrorCode.Ok, part.Path, part.Path is null ? part.Stat : null)));
    }

    private async Task<Outcome> ReadAsync(Operation.Read read)
    {
        switch (read.Kind)
        {
            case ReadKind.Exists:
                Stat? stat = read.Watches ? Keep(await _client.WatchExistsAsync(read.Path)) : await _client.ExistsAsync(read.Path);
                return stat is null ? Outcome.Missing : new(ErrorCode.Ok, Stat: stat);
            case ReadKind.Data:
                NodeData? node = read.Watches ? Keep(await _client.WatchDataAsync(read.Path)) : await _client.GetDataAsync(read.Path);
                return node is null ? Outcome.Missing : Outcome.OfData(node.Data.Span, node.Stat);
            default:
                NodeChildren? children = read.Watches
                    ? Keep(await _client.WatchChildrenAsync(read.Path))
                    : await _client.GetChildrenAsync(read.Path);
                return children is null ? Outcome.Missing : Outcome.OfChildren(children.Names, children.Stat);
        }
    }

    private T? Keep<T>(Watched<T>? watched)
    {
        if (watched is null)
        {
            return default;
        }

        _watches.Add(watched.Watch);
        return watched.Value;
    }
}
