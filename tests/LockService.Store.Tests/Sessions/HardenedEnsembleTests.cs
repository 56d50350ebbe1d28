using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests an instance on an ensemble 40 ms away, with TLS, SASL, a chroot, no four-letter words, no access to <c>/zookeeper</c>, and one
/// server down.
/// </summary>
[Trait("Category", "Long")]
public sealed class HardenedEnsembleTests
{
    [Fact]
    public async Task Instance_leaves_a_frozen_server_and_serves_on_a_new_session()
    {
        using var authority = new CertificateAuthority();
        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(
            new ZooKeeperServerOptions
            {
                Authority = authority,
                SaslUsers = new Dictionary<string, string> { ["service"] = "secret" },
                SystemProperties = new Dictionary<string, string> { ["zookeeper.fips-mode"] = "false" },
                Config = new Dictionary<string, string> { ["4lw.commands.whitelist"] = "" },
            }
        );
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        IReadOnlyList<ZooKeeperServer> followers = await ensemble.FollowersAsync();
        await using var admin = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(leader.ConnectString) });
        await admin.CreateAsync("/team");
        await admin.SetAclAsync("/zookeeper", [new Acl(Permissions.All, "ip", "192.0.2.1")], -1);
        await followers[1].StopAsync();
        using Link toLeader = new(leader.SecurePort);
        using Link toFollower = new(followers[0].SecurePort);
        toLeader.Delay(TimeSpan.FromMilliseconds(20));
        toFollower.Delay(TimeSpan.FromMilliseconds(20));
        toLeader.Refuse();
        var log = new FakeLogCollector();
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(
                $"localhost:{toLeader.Port},localhost:{toFollower.Port},localhost:{followers[1].SecurePort}/team"
            ),
            Tls = authority.NewTlsOptions("service"),
            Credentials = new CredentialOptions { Sasl = new UserPassword("service", "secret") },
            FollowsReconfiguration = false,
            SessionTimeout = TimeSpan.FromSeconds(60),
            StoreDeadline = TimeSpan.FromSeconds(30),
        };
        await using var instance = new CoordinationInstance(options, TimeProvider.System, log.NewFactory());
        SessionManager sessions = instance.Get<SessionManager>();
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
        await sessions.Current.ProbeCommitAsync();
        SessionStatus first = sessions.Current.Status;

        toLeader.Admit();
        toFollower.Stall();
        await Eventually.TrueAsync("the session has moved", () => sessions.Current.Status != first && sessions.IsReady);
        Assert.Contains(log.GetSnapshot(), line => line.Message.Contains("is slow or frozen", StringComparison.Ordinal));

        await sessions.Current.DisposeAsync();
        Assert.Equal(1, (await instance.Counters.GetAsync("c", default))!.Value);
    }
}
