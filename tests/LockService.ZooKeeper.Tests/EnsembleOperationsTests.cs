using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>Dynamic reconfiguration of an ensemble with a single voting server, which each test starts for itself.</summary>
[Trait("Category", "Integration")]
public sealed partial class EnsembleOperationsTests : IAsyncLifetime
{
    private readonly string _data = Directory.CreateTempSubdirectory("lockservice-member-").FullName;
    private string _self = "";
    private ZooKeeperServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_data, "myid"), "1");
        _self = $"127.0.0.1:{FreePort.Next()}:{FreePort.Next()}:participant";
        _server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions
            {
                Config = new Dictionary<string, string>
                {
                    ["dataDir"] = _data,
                    ["server.1"] = _self,
                    ["initLimit"] = "10",
                    ["syncLimit"] = "5",
                    ["reconfigEnabled"] = "true",
                    ["standaloneEnabled"] = "false",
                },
                // Without this, only a superuser may change the configuration.
                SystemProperties = new Dictionary<string, string> { ["zookeeper.skipACL"] = "yes" },
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_data, recursive: true);
    }

    [Fact]
    public async Task Client_with_a_chroot_can_change_the_ensemble_membership_and_watch_the_config()
    {
        await using var root = new ZooKeeperClient(PatientOptions.For(_server.ConnectString));
        await root.CreateAsync("/chroot");
        await using var client = new ZooKeeperClient(PatientOptions.For(_server.ConnectString + "/chroot"));
        Watched<NodeData>? before = await client.WatchConfigAsync();
        string observer = $"server.2=127.0.0.1:{FreePort.Next()}:{FreePort.Next()}:observer;127.0.0.1:{FreePort.Next()}";

        NodeData joined = await client.ReconfigureAsync([observer], [], Id(before!.Value));
        WatchEvent seen = await Eventually.CompletesAsync("the watch reports the change", before.Watch.Changed);
        NodeData? read = (await client.WatchConfigAsync())?.Value;
        await Refused.WithAsync(ErrorCode.BadVersion, EnsembleOperations.ConfigPath, client.ReconfigureAsync([], [2], Id(before.Value)));
        NodeData left = await client.ReconfigureAsync([], [2], Id(joined));

        Assert.Contains(observer, Text(joined), StringComparison.Ordinal);
        Assert.Equal(new WatchEvent(WatchEventType.NodeDataChanged, EnsembleOperations.ConfigPath), seen);
        Assert.Equal(Text(joined), Text(read!));
        Assert.True(Id(joined) > Id(before.Value));
        Assert.DoesNotContain("server.2", Text(left), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reconfigure_rejects_a_missing_quorum_and_invalid_arguments()
    {
        await using var client = new ZooKeeperClient(PatientOptions.For(_server.ConnectString));
        string voter = $"server.2=127.0.0.1:{FreePort.Next()}:{FreePort.Next()}:participant;127.0.0.1:{FreePort.Next()}";

        await Refused.WithAsync(ErrorCode.NewConfigNoQuorum, EnsembleOperations.ConfigPath, client.ReconfigureAsync([voter], []));
        await Refused.WithAsync(ErrorCode.BadArguments, EnsembleOperations.ConfigPath, client.ReconfigureAsync(["nonsense"], []));
    }

    private static string Text(NodeData config) => Encoding.UTF8.GetString(config.Data.Span);

    private static long Id(NodeData config) =>
        long.Parse(Version().Match(Text(config)).Groups[1].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [GeneratedRegex("version=([0-9a-f]+)")]
    private static partial Regex Version();
}
