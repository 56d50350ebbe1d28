using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Verification.Tests.Faults;

/// <summary>This test is here because only this project runs on a ZooKeeper whose FIPS mode disables SASL DIGEST-MD5.</summary>
[Trait("Category", "Integration")]
public sealed class FipsModeTests
{
    [Fact]
    public async Task SASL_with_default_server_settings_works_before_3_9_6_and_later_fails_with_the_remedy()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions { SaslUsers = new Dictionary<string, string> { ["locks"] = "secret" } }
        );
        await using var client = new ZooKeeperClient(
            PatientOptions.For(server.ConnectString) with
            {
                Credentials = new CredentialOptions { Sasl = new UserPassword("locks", "secret"), AllowPasswordsWithoutTls = true },
            }
        );

        Task connected = Eventually.CompletesAsync("the server replies", client.WhenConnectedAsync());

        if (Version.Parse(await server.VersionAsync()) < new Version(3, 9, 6))
        {
            await connected;
        }
        else
        {
            SessionEndedException ended = await Assert.ThrowsAsync<SessionEndedException>(() => connected);
            Assert.Contains("-Dzookeeper.fips-mode=false", ended.Message, StringComparison.Ordinal);
        }
    }
}
