using System.Text;
using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests that random writes through the <see cref="CommitPipelines"/> of two instances, under random faults, have the outcomes that an
/// in-memory model of the znodes predicts.
/// </summary>
public sealed class RandomWritesTests(ZooKeeperFixture zookeeper, ITestOutputHelper output) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public Task Random_writes_and_the_final_znodes_match_the_model() => CommitRandomWritesAsync(writes: 100);

    [Fact]
    [Trait("Category", "Long")]
    public Task Four_hundred_thousand_random_writes_match_the_model() => CommitRandomWritesAsync(writes: 50_000);

    private async Task CommitRandomWritesAsync(int writes)
    {
        int seed = Seeds.Draw(output.WriteLine);
        await using TestInstance one = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: 7);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        TestInstance[] instances = [one, two];
        Worker[] workers = [.. Enumerable.Range(0, 8).Select(i => new Worker($"/w{i}", new Random(seed + i)))];
        await Task.WhenAll(workers.Select(worker => one.Direct.CreateAsync(worker.Directory)));

        Task done = Task.WhenAll(workers.Select(worker => worker.RunAsync(instances, writes)));
        var random = new Random(seed);
        int faults = 0;
        for (; !done.IsCompleted; faults++)
        {
            TestInstance victim = instances[random.Next(2)];
            Task struck = random.Next(5) switch
            {
                0 => victim.Proxy.DropNextReply(RequestKind.Multi),
                1 => victim.Proxy.CutBeforeForwarding(RequestKind.Multi),
                2 => victim.Proxy.ResetInMidReply(RequestKind.Multi),
                3 => victim.Proxy.DropNextReply(RequestKind.Any),
                _ => victim.EndSessionAsync(),
            };
            await Eventually.CompletesAsync("the fault strikes", Task.WhenAny(struck, done));
            int before = workers.Sum(worker => worker.Answered);
            await Eventually.TrueAsync("the writes continue", () =>
                done.IsCompleted || workers.Sum(worker => worker.Answered) > before + 50
            );
        }

        await Eventually.CompletesAsync("all writes complete", done);
        output.WriteLine($"{writes * workers.Length} writes, {faults} faults, {workers.Sum(worker => worker.Committed)} committed");
        foreach (Worker worker in workers)
        {
            Assert.Equal(worker.Predicted, await ReadAsync(one.Direct, worker.Directory));
        }
    }

    private static async Task<SortedDictionary<string, (string Data, int Version)>> ReadAsync(ZooKeeperClient client, string directory)
    {
        var nodes = new SortedDictionary<string, (string Data, int Version)>(StringComparer.Ordinal);
        foreach (string name in (await client.GetChildrenAsync(directory))!.Names)
        {
            NodeData node = (await client.GetDataAsync($"{directory}/{name}"))!;
            nodes.Add(name, (Encoding.UTF8.GetString(node.Data.Span), node.Stat.Version));
        }

        return nodes;
    }

    /// <summary>The only writer of its directory. It sends one write at a time, through either instance.</summary>
    private sealed class Worker(string directory, Random random)
    {
        private int _answered;

        internal string Directory => directory;

        internal int Answered => Volatile.Read(ref _answered);

        internal int Committed { get; private set; }

        internal SortedDictionary<string, (string Data, int Version)> Predicted { get; private set; } = new(StringComparer.Ordinal);

        internal async Task RunAsync(TestInstance[] instances, int writes)
        {
            for (int i = 0; i < writes; i++)
            {
                (AtomicWrite write, ErrorCode error, int failed, SortedDictionary<string, (string Data, int Version)> after) = Next();
                CommitResult result = await instances[random.Next(2)].CommitAsync(write);
                Assert.Equal((error, failed), (result.Error, result.FailedIndex));
                if (result.Committed)
                {
                    Predicted = after;
                    Committed++;
                }

                Interlocked.Increment(ref _answered);
            }
        }

        private (AtomicWrite Unit, ErrorCode Error, int Failed, SortedDictionary<string, (string Data, int Version)> After) Next()
        {
            var write = new AtomicWrite(directory);
            var after = new SortedDictionary<string, (string Data, int Version)>(Predicted, StringComparer.Ordinal);
            ErrorCode error = ErrorCode.Ok;
            int failed = -1;
            int operations = random.Next(1, 5);
            for (int i = 0; i < operations; i++)
            {
                ErrorCode code = AddOperation(write, after);
                if (error == ErrorCode.Ok && code != ErrorCode.Ok)
                {
                    (error, failed) = (code, i);
                }
            }

            return (write, error, failed, after);
        }

        private ErrorCode AddOperation(AtomicWrite write, SortedDictionary<string, (string Data, int Version)> nodes)
        {
            string name = $"n{random.Next(5)}";
            string path = $"{directory}/{name}";
            string data = $"{random.Next(1_000)}";
            bool exists = nodes.TryGetValue(name, out (string Data, int Version) node);
            // Usually the correct version, so that enough writes commit.
            int version = random.Next(8) == 0 ? node.Version + 1 : node.Version;
            ErrorCode condition =
                !exists ? ErrorCode.NoNode
                : version != node.Version ? ErrorCode.BadVersion
                : ErrorCode.Ok;
            switch (
                exists ? random.Next(1, 8)
                : random.Next(4) == 0 ? 1
                : 0
            )
            {
                case 0:
                    write.Create(path, Encoding.UTF8.GetBytes(data), CreateMode.Persistent);
                    nodes[name] = (data, 0);
                    return exists ? ErrorCode.NodeExists : ErrorCode.Ok;
                case 1:
                    write.Check(path, version);
                    return condition;
                case 2:
                    write.Create(path, default, CreateMode.Persistent);
                    return ErrorCode.NodeExists;
                case 3 or 4:
                    write.Delete(path, version);
                    nodes.Remove(name);
                    return condition;
                default:
                    write.SetData(path, Encoding.UTF8.GetBytes(data), version);
                    nodes[name] = (data, version + 1);
                    return condition;
            }
        }
    }
}
