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

    [Theory]
    [InlineData("server.1=zk1:2888:3888:participant;zk1:2181", "zk1:2181")]
    [InlineData("server.1=zk1:2888:3888:participant;0.0.0.0:2181", "zk1:2181")]
    [InlineData("server.1=zk1:2888:3888:observer;2182", "zk1:2182")]
    [InlineData("server.1=[fd00::1]:2888:3888:participant;[0:0:0:0:0:0:0:0]:2181", "[fd00::1]:2181")]
    [InlineData(
        "server.1=a:2888:3888|b:2888:3888:participant;c:2181\nserver.2=zk2:2888:3888:participant;[::1]:2183\nversion=0",
        "c:2181,[::1]:2183"
    )]
    [InlineData("server.1=zk1:2888:3888:participant\nversion=100000000", "")]
    [InlineData("", "")]
    public void ServersIn_extracts_the_client_addresses(string config, string expected) =>
        Assert.Equal(expected, string.Join(',', EnsembleOperations.ServersIn(new NodeData(Encoding.UTF8.GetBytes(config), default))));

    [Fact]
    public void ServersIn_with_a_TLS_port_includes_servers_without_a_plaintext_port()
    {
        var config = new NodeData(
            "server.1=zk1:2888:3888:participant\nserver.2=zk2:2888:3888:participant;0.0.0.0:2181"u8.ToArray(),
            default
        );

        Assert.Equal("zk1:2281,zk2:2281", string.Join(',', EnsembleOperations.ServersIn(config, 2281)));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("server.1=zk1:2888:3888:participant;2181\nversion=0", false)]
    [InlineData("server.1=zk1:2888:3888:participant;2181\nversion=100000000", true)]
    public void Only_a_configuration_with_a_version_is_dynamic(string config, bool expected) =>
        Assert.Equal(expected, EnsembleOperations.IsDynamic(new NodeData(Encoding.UTF8.GetBytes(config), default)));

    private static string Text(NodeData config) => Encoding.UTF8.GetString(config.Data.Span);

    private static long Id(NodeData config) =>
        long.Parse(Version().Match(Text(config)).Groups[1].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [GeneratedRegex("version=([0-9a-f]+)")]
    private static partial Regex Version();
}
