using System.Text;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>How <see cref="EnsembleOperations"/> parses an ensemble's configuration.</summary>
public sealed class EnsembleConfigParsingTests
{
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
}
