using LockService.ZooKeeper;

namespace LockService.Api.Tests;

/// <summary>Looks at what the service keeps in ZooKeeper.</summary>
internal sealed class Tree : IAsyncDisposable
{
    private const int ReadAtOnce = 500;

    private readonly ZooKeeperClient _client;

    private Tree(ZooKeeperClient client) => _client = client;

    internal static async Task<Tree> OpenAsync(string connectString)
    {
        var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(connectString) });
        await LockService.Testing.Eventually.CompletesAsync("ZooKeeper answers", client.GetChildrenAsync("/"));
        return new Tree(client);
    }

    /// <summary>The paths of all locks, counters, queues and records of keyed requests, and of everything outside the service's root.</summary>
    internal async Task<IReadOnlyList<string>> ResourcesAsync()
    {
        var paths = new List<string>();
        for (string[] level = ["/"]; level.Length > 0; paths.AddRange(level))
        {
            IReadOnlyList<string>[] below = await Task.WhenAll(level.Chunk(ReadAtOnce).Select(ChildrenOfAsync));
            level = [.. below.SelectMany(children => children)];
        }

        string[] own =
        [
            "/lockservice/instances",
            "/lockservice/commit",
            "/lockservice/clock",
            "/lockservice/secret",
            "/lockservice/lease-times",
            "/lockservice/shares",
        ];
        return
        [
            .. paths
                .Where(path => path != "/lockservice/idempotency" && !own.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal)))
                .Order(StringComparer.Ordinal),
        ];
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private async Task<IReadOnlyList<string>> ChildrenOfAsync(string[] paths)
    {
        ReadBatchResult read = await _client.ReadAsync(paths.Aggregate(new ReadBatch(), (batch, path) => batch.GetChildren(path)));
        return [.. paths.SelectMany((path, i) => (read.Children(i) ?? []).Select(name => path == "/" ? $"/{name}" : $"{path}/{name}"))];
    }
}
