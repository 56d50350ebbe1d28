using LockService.Node.Moving;
using LockService.Node.Tree;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests;

/// <summary>What is copied between a node and a server of Apache ZooKeeper is the same there, down to the last version.</summary>
public sealed class NodeBackupTests : IDisposable
{
    private static readonly UserPassword s_ann = new("ann", "secret");
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-move-").FullName;

    private string Data => Path.Combine(_directory, "data");

    private string Copy => Path.Combine(_directory, "copy");

    private string Back => Path.Combine(_directory, "back");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Every_node_is_the_same_on_a_server_and_back_on_a_node()
    {
        // The client ends after the node, so that its session and its ephemeral node are a part of the copy.
        ZooKeeperNode node = Start(Data);
        await using ZooKeeperClient client = Open(node.Port!.Value);
        await FillAsync(client, "/first");
        SortedDictionary<string, string> original = await TreeContent.ReadAsync(client);
        long session = (await client.ExistsAsync("/first/ephemeral"))!.Value.EphemeralOwner;
        node.Dispose();

        MovedData up = NodeBackup.RestoreEnsemble(BackUp(Data).Path, Copy);
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions { Snapshots = Path.Combine(Copy, "version-2") }
        );
        await using ZooKeeperClient onServer = Open(server.Port);
        SortedDictionary<string, string> moved = await TreeContent.ReadAsync(onServer);
        Stat next = (await onServer.CreateAsync("/next")).Stat!.Value;
        await FillAsync(onServer, "/second");
        SortedDictionary<string, string> changed = await TreeContent.ReadAsync(onServer);

        // The server runs on.
        MovedData down = NodeBackup.RestoreNode(BackUp(server.DataDirectory).Path, Back);
        using ZooKeeperNode again = Start(Back);
        await using ZooKeeperClient onNode = Open(again.Port!.Value);

        // Sessions get other ids on a server.
        long owner = (await onServer.ExistsAsync("/first/ephemeral"))!.Value.EphemeralOwner;
        original["/first/ephemeral"] = original["/first/ephemeral"].Replace($"{session}", $"{owner}", StringComparison.Ordinal);
        Assert.NotEqual(0, owner);
        Assert.Equal(original, moved);
        Assert.Equal(original.Count + 1, up.Nodes);
        Assert.True(up.HasTtl);
        Assert.Equal(changed, await TreeContent.ReadAsync(onNode));
        Assert.Equal(changed.Count + 1, down.Nodes);
        Assert.True((await onNode.CreateAsync("/last")).Stat!.Value.CreatedZxid > next.CreatedZxid);
    }

    [Fact]
    public async Task Nodes_that_end_by_themselves_do_so_after_a_move()
    {
        ZooKeeperNode node = Start(Data);
        await using ZooKeeperClient client = Open(node.Port!.Value, sessionSeconds: 6);
        await client.CreateAsync("/container", mode: CreateMode.Container);
        await client.CreateAsync("/container/child");
        await client.CreateAsync("/ttl", mode: CreateMode.PersistentWithTtl, ttl: TimeSpan.FromMilliseconds(1));
        await client.CreateAsync("/ephemeral", mode: CreateMode.Ephemeral);
        await client.CreateAsync("/persistent");
        node.Dispose();

        NodeBackup.RestoreNode(BackUp(Data).Path, Back);
        using ZooKeeperNode again = Start(Back);
        await using ZooKeeperClient later = Open(again.Port!.Value);

        // Until its session has timed out: its client may still count on it.
        Assert.NotNull(await later.ExistsAsync("/ephemeral"));
        await Eventually.TrueAsync("the ephemeral node and the one with a time to live are gone", async () =>
            await later.ExistsAsync("/ephemeral") is null && await later.ExistsAsync("/ttl") is null
        );
        Assert.NotNull(await later.ExistsAsync("/container"));
        await later.DeleteAsync("/container/child");
        await Eventually.TrueAsync("the container is gone", async () => await later.ExistsAsync("/container") is null);
        Assert.NotNull(await later.ExistsAsync("/persistent"));
    }

    [Fact]
    public async Task Ephemeral_nodes_of_clients_within_the_process_end_with_it()
    {
        ZooKeeperNode node = Start(Data);
        await using var inside = new ZooKeeperClient(
            new ZooKeeperOptions { Servers = ConnectString.Parse("127.0.0.1"), InProcess = node.Connect }
        );
        await inside.CreateAsync("/waiter", mode: CreateMode.Ephemeral);
        await inside.CreateAsync("/holder");
        node.Dispose();

        // The root, three nodes of ZooKeeper's own, and the holder.
        Assert.Equal(5, BackUp(Data).Nodes);
    }

    /// <summary>A server writes its snapshot while changes go on: it has a part of what its log says as well.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task What_a_snapshot_has_too_early_does_no_harm(int seed)
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using ZooKeeperClient client = Open(server.Port);
        var random = new Random(seed);
        await ChangeAsync(client, random, 400);
        long begun = (await client.CreateAsync("/begun")).Stat!.Value.CreatedZxid;
        await ChangeAsync(client, random, 400);
        SortedDictionary<string, string> content = await TreeContent.ReadAsync(client);
        await server.RestartAsync();
        await server.StopAsync();

        // At its start the server wrote a snapshot of all that it had. Here that gets the name of one that was begun long before.
        string[] files = Directory.GetFiles(Path.Combine(server.DataDirectory, "version-2"));
        string newest = files
            .Where(file => Path.GetFileName(file).StartsWith("snapshot.", StringComparison.Ordinal))
            .MaxBy(file => Convert.ToInt64(Path.GetExtension(file)[1..], 16))!;
        string version = Directory.CreateDirectory(Path.Combine(Copy, "version-2")).FullName;
        string early = Path.Combine(version, $"snapshot.{begun:x}");
        File.Copy(newest, early);
        Assert.Throws<InvalidDataException>(() => BackUp(early));

        // The server could as well have its logs elsewhere.
        string logs = Directory.CreateDirectory(Path.Combine(_directory, "logs", "version-2")).FullName;
        foreach (string log in files.Where(file => Path.GetFileName(file).StartsWith("log.", StringComparison.Ordinal)))
        {
            File.Copy(log, Path.Combine(logs, Path.GetFileName(log)));
        }

        NodeBackup.RestoreNode(BackUp(Copy, Path.GetDirectoryName(logs)!).Path, Back);

        using ZooKeeperNode node = Start(Back);
        await using ZooKeeperClient onNode = Open(node.Port!.Value);
        Assert.Equal(content, await TreeContent.ReadAsync(onNode));
    }

    [Fact]
    public async Task A_session_of_the_original_is_not_taken_up_by_a_restored_ensemble()
    {
        await using ZooKeeperServer old = await ZooKeeperServer.StartNewAsync(new ZooKeeperServerOptions { TickTimeMs = 3000 });
        using var proxy = new ZooKeeperProxy(old.Port);
        await using var holder = new ZooKeeperClient(
            new ZooKeeperOptions { Servers = ConnectString.Parse(proxy.ConnectString), SessionTimeout = TimeSpan.FromSeconds(60) }
        );
        await holder.CreateAsync("/released", mode: CreateMode.Ephemeral);
        NodeBackup.RestoreEnsemble(BackUp(old.DataDirectory).Path, Copy);
        await holder.DeleteAsync("/released");
        await holder.CreateAsync("/held", mode: CreateMode.Ephemeral);

        await using ZooKeeperServer restored = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions { TickTimeMs = 3000, Snapshots = Path.Combine(Copy, "version-2") }
        );
        proxy.Retarget(restored.Port);
        await proxy.CutAsync(holder);

        // It must learn that its session has ended: "/held" is free for anybody.
        await Assert.ThrowsAnyAsync<ZooKeeperException>(async () =>
        {
            await holder.WhenConnectedAsync();
            await holder.ExistsAsync("/held");
        });
    }

    [Fact]
    public async Task A_log_that_is_missing_between_the_snapshot_and_a_later_log_is_noticed()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        foreach (string path in new[] { "/first", "/second", "/third" })
        {
            await using (ZooKeeperClient client = Open(server.Port))
            {
                await client.CreateAsync(path);
            }

            // Each start writes a snapshot and begins a log.
            await server.RestartAsync();
        }

        await server.StopAsync();
        string[] logs = [.. server.TransactionLogs().OrderBy(file => Convert.ToInt64(Path.GetExtension(file)[1..], 16))];
        string version = Directory.CreateDirectory(Path.Combine(Copy, "version-2")).FullName;
        string oldest = Path.Combine(server.DataDirectory, "version-2", $"snapshot.{server.Snapshots().Min():x}");
        foreach (string file in logs.Where(log => File.ReadAllBytes(log).AsSpan().IndexOf("/second"u8) < 0).Append(oldest))
        {
            File.Copy(file, Path.Combine(version, Path.GetFileName(file)));
        }

        Assert.Contains("are missing", Refusal(() => BackUp(Copy)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tokens_rise_when_a_backup_is_restored_by_its_name_and_by_a_link()
    {
        await TokenAsync(Data);
        string backup = BackUp(Data).Path;
        string link = File.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(Copy).FullName, "latest"), backup).FullName;

        long first = await TokenAsync(NodeBackup.RestoreNode(backup, $"{Back}1").Path);
        long second = await TokenAsync(NodeBackup.RestoreNode(link, $"{Back}2").Path);

        Assert.True(second > first, $"{second} after {first}");
    }

    [Fact]
    public async Task What_is_incomplete_is_refused()
    {
        Start(Data).Dispose();
        string snapshot = BackUp(Data).Path;
        NodeBackup.RestoreEnsemble(snapshot, Copy);
        byte[] whole = await File.ReadAllBytesAsync(snapshot);

        // Servers may keep their logs elsewhere: what is here may be old.
        Assert.Contains("dataLogDir", Refusal(() => BackUp(Copy)), StringComparison.Ordinal);
        for (int length = 0; length < whole.Length - 5; length += 7)
        {
            await File.WriteAllBytesAsync(snapshot, whole[..length]);
            Refusal(() => NodeBackup.RestoreNode(snapshot, Back));
        }

        for (int at = 0; at < whole.Length - 5; at += 7)
        {
            byte[] damaged = [.. whole];
            damaged[at] ^= 4;
            await File.WriteAllBytesAsync(snapshot, damaged);
            Refusal(() => NodeBackup.RestoreNode(snapshot, Back));
        }

        Assert.False(Directory.Exists(Back));
    }

    [Fact]
    public void Nothing_is_written_over_and_only_backups_are_restored()
    {
        Start(Data).Dispose();
        string backup = BackUp(Data).Path;

        Refusal(() => NodeBackup.Write([Data], backup));
        Refusal(() => NodeBackup.RestoreNode(backup, Data));
        Refusal(() => NodeBackup.RestoreEnsemble(backup, Data));
        Refusal(() => BackUp(Back));
        NodeBackup.RestoreEnsemble(backup, Copy);
        Refusal(() => NodeBackup.RestoreNode(Directory.GetFiles(Path.Combine(Copy, "version-2")).Single(), Back));
    }

    [Fact]
    public async Task Tokens_rise_whichever_backup_is_restored_and_however_often()
    {
        List<long> tokens = [await TokenAsync(Data)];
        string older = BackUp(Data).Path;
        tokens.Add(await TokenAsync(Data));
        string newer = BackUp(Data).Path;
        tokens.Add(await TokenAsync(Data));

        foreach (string backup in new[] { newer, newer, older })
        {
            tokens.Add(await TokenAsync(NodeBackup.RestoreNode(backup, $"{Back}{tokens.Count}").Path));
        }

        // What an operator knows besides.
        tokens.Add(1L << 50);
        await File.AppendAllTextAsync(Path.Combine(_directory, "restored-tokens"), $"{tokens[^1]}");
        tokens.Add(await TokenAsync(NodeBackup.RestoreNode(older, Back).Path));

        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    /// <summary>Each transaction gives its number to two nodes that lie far apart, and so large ones that the log begins anew every few transactions.</summary>
    [Fact]
    public async Task A_backup_of_a_node_that_is_written_has_one_moment_and_all_that_was_acknowledged_before()
    {
        const int Pairs = 40;
        using ZooKeeperNode node = Start(Data);
        await using ZooKeeperClient client = Open(node.Port!.Value);
        byte[] data = new byte[50_000];
        await Task.WhenAll(Enumerable.Range(0, 2 * Pairs).Select(i => client.CreateAsync($"/{i}", data)));
        int written = 0;
        for (int round = 0; round < 3; round++)
        {
            int before = written;
            Task<MovedData> backup = Task.Run(() => BackUp(Data));
            for (; written < before + 60; written++)
            {
                Array.Fill(data, (byte)(1 + (written / Pairs)));
                await client.CommitAsync(
                    new Transaction().SetData($"/{written % Pairs}", data, -1).SetData($"/{Pairs + (written % Pairs)}", data, -1)
                );
            }

            ServerState state = BackupFile.Restore((await backup).Path);
            TreeNode[] nodes = [.. Enumerable.Range(0, 2 * Pairs).Select(i => state.Tree.Find($"/{i}")!)];
            int moment = nodes.Take(Pairs).Sum(one => one.Version);
            Assert.InRange(moment, before, written);
            Assert.Equal(
                Enumerable.Range(0, 2 * Pairs).Select(i => (moment + Pairs - 1 - (i % Pairs)) / Pairs),
                nodes.Select(one => one.Version)
            );
            Assert.All(nodes, one => Assert.False(one.Data.AsSpan().ContainsAnyExcept((byte)one.Version)));
        }
    }

    [Fact]
    public async Task A_copy_during_which_the_log_began_anew_is_made_again()
    {
        using ZooKeeperNode node = Start(Data);
        await using ZooKeeperClient client = Open(node.Port!.Value);
        var copied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var written = new ManualResetEventSlim();
        Directory.CreateDirectory(Copy);
        Task copying = Task.Run(() => LiveCopy.Make($"{Data}/map.db", $"{Copy}/map.db", (from, to) =>
            {
                File.Copy(from, to, overwrite: true);
                copied.TrySetResult();
                written.Wait();
            }));

        await Eventually.CompletesAsync("the file is copied, and its log is not", copied.Task);
        for (int i = 0; i < 20; i++)
        {
            await client.CreateAsync($"/{i}", new byte[500_000]);
        }

        written.Set();
        await copying;

        // With the root and three nodes of ZooKeeper's own.
        Assert.Equal(24, BackUp(Copy).Nodes);
    }

    private MovedData BackUp(params string[] sources) => NodeBackup.Write(sources, Path.Combine(_directory, Path.GetRandomFileName()));

    private static async Task<long> TokenAsync(string directory)
    {
        using ZooKeeperNode node = Start(directory);
        await using ZooKeeperClient client = Open(node.Port!.Value);
        return (await client.CreateAsync("/token-", mode: CreateMode.PersistentSequential)).Stat!.Value.CreatedZxid;
    }

    private static string Refusal(Action move) => Assert.Throws<InvalidDataException>(move).Message;

    private static ZooKeeperNode Start(string directory) =>
        new(
            new NodeOptions
            {
                Directory = directory,
                Port = 0,
                SweepInterval = TimeSpan.FromMilliseconds(100),
            },
            TimeProvider.System,
            NullLogger<ZooKeeperNode>.Instance
        );

    private static ZooKeeperClient Open(int port, int sessionSeconds = 60) =>
        new(
            new ZooKeeperOptions
            {
                Servers = ConnectString.Parse($"127.0.0.1:{port}"),
                SessionTimeout = TimeSpan.FromSeconds(sessionSeconds),
                Credentials = new CredentialOptions { Digest = [s_ann], AllowPasswordsWithoutTls = true },
            }
        );

    /// <summary>Makes nodes of every kind, with different counts of everything that is counted.</summary>
    private static async Task FillAsync(ZooKeeperClient client, string root)
    {
        await client.CreateAsync(root, "é"u8.ToArray());
        for (int i = 0; i < 5; i++)
        {
            await client.CreateAsync($"{root}/n-", mode: CreateMode.PersistentSequential);
            await client.SetDataAsync($"{root}/n-000000000{i}", new byte[i], 0);
        }

        await client.DeleteAsync($"{root}/n-0000000001");
        await client.SetAclAsync(
            $"{root}/n-0000000002",
            [new Acl(Permissions.All, "digest", s_ann.DigestId), new Acl(Permissions.Read, "ip", "127.0.0.1")],
            0
        );
        await client.SetAclAsync($"{root}/n-0000000002", [new Acl(Permissions.All, "digest", s_ann.DigestId)], 1);
        await client.CreateAsync($"{root}/n-0000000002/é", "x"u8.ToArray(), acl: [new Acl(Permissions.All, "digest", s_ann.DigestId)]);
        await client.CreateAsync($"{root}/container", mode: CreateMode.Container);
        await client.CreateAsync($"{root}/container/child");
        await client.CreateAsync($"{root}/ttl", mode: CreateMode.PersistentWithTtl, ttl: TimeSpan.FromHours(1));
        await client.CreateAsync($"{root}/ephemeral", mode: CreateMode.Ephemeral);
        await client.CommitAsync(
            new Transaction()
                .Check(root, 0)
                .Create($"{root}/twice", default, CreateMode.Persistent)
                .Delete($"{root}/twice")
                .Create($"{root}/twice", default, CreateMode.Container)
                .Create($"{root}/twice/t", default, CreateMode.PersistentWithTtl, ttl: TimeSpan.FromHours(1))
                .SetData(root, default, 0)
        );
        await client.CommitAsync(new Transaction().Create($"{root}/never", default, CreateMode.Persistent).Check(root, 99));
    }

    /// <summary>Makes, changes and deletes a few nodes many times. Many changes are refused.</summary>
    private static async Task ChangeAsync(ZooKeeperClient client, Random random, int changes)
    {
        for (int i = 0; i < changes; i++)
        {
            string top = $"/{"abc"[random.Next(3)]}";
            string path = random.Next(3) == 0 ? top : $"{top}/{"xyz"[random.Next(3)]}";
            CreateMode mode =
                random.Next(4) == 0 ? CreateMode.Ephemeral
                : random.Next(3) == 0 ? CreateMode.PersistentSequential
                : CreateMode.Persistent;
            Task change = random.Next(6) switch
            {
                0 or 1 => client.CreateAsync(path, new byte[random.Next(9)], mode),
                2 => client.DeleteAsync(path),
                3 => client.SetDataAsync(path, new byte[random.Next(9)], -1),
                4 => client.SetAclAsync(path, random.Next(2) == 0 ? Acl.Open : [new Acl(Permissions.All, "digest", s_ann.DigestId)], -1),
                _ => client.CommitAsync(
                    new Transaction().Create(path, default, CreateMode.Persistent).Delete(path).Create(path, default, CreateMode.Persistent)
                ),
            };
            try
            {
                await change;
            }
            catch (RequestRefusedException)
            {
                // It was not there, or was already, or has children.
            }
        }
    }
}
