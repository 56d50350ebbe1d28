using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>Dynamic reconfiguration of a three-server ensemble.</summary>
[Trait("Category", "Integration")]
public sealed partial class EnsembleReconfigurationTests(EnsembleFixture fixture) : IClassFixture<EnsembleFixture>
{
    private readonly ZooKeeperEnsemble _ensemble = fixture.Ensemble;

    [Fact]
    public async Task Session_moves_to_a_remaining_server_when_its_server_is_removed()
    {
        ZooKeeperServer leader = await _ensemble.LeaderAsync();
        ZooKeeperServer leaving = (await _ensemble.FollowersAsync())[0];
        await using ZooKeeperClient admin = Admin(leader.ConnectString);
        using var proxy = new ZooKeeperProxy(leaving.Port);
        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        string node = $"/{Guid.NewGuid():N}";
        await client.CreateAsync(node, mode: CreateMode.Ephemeral);
        Watched<NodeData>? before = await client.WatchConfigAsync();
        string line = Lines(before!.Value).Single(server => server.EndsWith($":{leaving.Port}", StringComparison.Ordinal));
        int number = int.Parse(line["server.".Length..line.IndexOf('=', StringComparison.Ordinal)], CultureInfo.InvariantCulture);

        NodeData without = await admin.ReconfigureAsync([], [number], Id(before.Value));
        await Eventually.CompletesAsync("the watch reports the change", before.Watch.Changed);
        client.UpdateServers(EnsembleOperations.ServersIn(without));
        await proxy.CutAsync(client);
        Stat? moved = await Eventually.CompletesAsync("the session moves to a server that stayed", client.ExistsAsync(node));
        ZooKeeperServer used = _ensemble.ServerOf(client);
        NodeData again = await admin.ReconfigureAsync([line], [], Id(without));

        Assert.Equal(client.SessionId, moved?.EphemeralOwner);
        Assert.NotSame(leaving, used);
        Assert.Equal(2, EnsembleOperations.ServersIn(without).Count);
        Assert.DoesNotContain(line, Lines(without));
        Assert.Equal(Lines(before.Value).Order(), Lines(again).Order());
        Assert.Equal(
            _ensemble.Servers.Select(server => server.ConnectString).Order(),
            EnsembleOperations.ServersIn(again).Select(server => server.ToString()).Order()
        );
    }

    [Fact]
    public async Task Reconfigure_without_permission_fails_with_NoAuth()
    {
        await using var anybody = new ZooKeeperClient(PatientOptions.For(_ensemble.ConnectString));
        NodeData? before = (await anybody.WatchConfigAsync())?.Value;

        Task<NodeData> tried = anybody.ReconfigureAsync([], [1]);

        await IsRefusedAsync(ErrorCode.NoAuth, tried);
        Assert.Equal(Lines(before!), Lines((await anybody.WatchConfigAsync())!.Value));
    }

    private static async Task IsRefusedAsync(ErrorCode code, Task tried)
    {
        RequestRejectedException refused = await Assert.ThrowsAsync<RequestRejectedException>(() => tried);
        Assert.Equal(code, refused.Code);
        Assert.Equal(RequestOutcome.Rejected, refused.Outcome);
    }

    private static ZooKeeperClient Admin(string servers) =>
        new(
            PatientOptions.For(servers) with
            {
                Credentials = new CredentialOptions { Digest = [ZooKeeperEnsemble.Super], AllowPasswordsWithoutTls = true },
            }
        );

    private static string[] Lines(NodeData config) =>
        [.. Encoding.UTF8.GetString(config.Data.Span).Split('\n').Where(line => line.StartsWith("server.", StringComparison.Ordinal))];

    private static long Id(NodeData config) =>
        long.Parse(
            Version().Match(Encoding.UTF8.GetString(config.Data.Span)).Groups[1].Value,
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture
        );

    [GeneratedRegex("version=([0-9a-f]+)")]
    private static partial Regex Version();
}
