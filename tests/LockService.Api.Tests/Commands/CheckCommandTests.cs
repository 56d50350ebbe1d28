using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using LockService.Api.Commands;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Commands;

/// <summary>The <c>check</c> command.</summary>
[Trait("Category", "Integration")]
public sealed class CheckCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-check-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task ZooKeeper_is_checked_against_the_settings_over_TLS_without_being_changed()
    {
        using var authority = new CertificateAuthority();
        using X509Certificate2 own = authority.IssueClient("service");
        CertificateAuthority.WritePem(own, $"{_directory}/own.pem", $"{_directory}/own.key");
        await File.WriteAllTextAsync($"{_directory}/ca.pem", authority.Certificate.ExportCertificatePem());
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions
            {
                Authority = authority,
                TickTimeMs = 10_000,
                Config = new Dictionary<string, string> { ["minSessionTimeout"] = "40000", ["maxSessionTimeout"] = "60000" },
            }
        );
        await using var admin = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(server.ConnectString) });
        await admin.CreateAsync("/closed", acl: [new Acl(Permissions.Read, "world", "anyone")]);

        Says(
            await CheckAsync([], $"ZooKeeper={server.ConnectString}", "SessionTimeoutMs=30000", "ZooKeeperMegabytes=1024"),
            0,
            "warning .* session timeout of 40000 ms",
            "warning .* tick time of 10000 ms.* Raise LockService__SessionTimeoutMs to 50000",
            "warning .* has a heap of",
            "warning .* open to the world.* user and password .*security.md#zookeeper",
            "warning .* single server",
            ".* A write to ZooKeeper's disks takes"
        );
        Says(
            await CheckAsync(
                [],
                $"ZooKeeper=localhost:{server.SecurePort}",
                "SessionTimeoutMs=60000",
                "ZooKeeperTls=true",
                $"ZooKeeperAuthorityFile={_directory}/ca.pem",
                $"ZooKeeperCertificateFile={_directory}/own.pem",
                $"ZooKeeperKeyFile={_directory}/own.key",
                "ZooKeeperDigestUser=locks",
                "ZooKeeperDigestPassword=secret"
            ),
            0,
            "ok .* session timeout of 60000 ms",
            "ok .* tick time",
            "ok .* has a heap of",
            "ok .* closed to the world",
            "warning .* client certificate for ZooKeeper is valid until",
            "ok .* accepts requests of up to 1024 KiB",
            @".* is version 3\."
        );
        Says(
            await CheckAsync([], $"ZooKeeper={server.ConnectString}/closed", "SessionTimeoutMs=60000"),
            1,
            "error .* is not allowed to create znodes below /closed"
        );

        Assert.Equal(["closed", "zookeeper"], (await admin.GetChildrenAsync("/"))!.Names.Order());
    }

    [Fact]
    public async Task Tick_that_is_too_long_for_every_allowed_session_timeout_is_to_be_lowered()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(new ZooKeeperServerOptions { TickTimeMs = 12_001 });

        ServiceCommand check = await CheckAsync([], $"ZooKeeper={server.ConnectString}", "SessionTimeoutMs=10000");

        Says(check, 0, "warning .* tick time of 12001 ms.* Lower the server's tickTime to 2000 or less");
        Assert.DoesNotContain("Raise LockService__SessionTimeoutMs", check.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Separate_servers_are_an_error_and_a_low_request_limit_is_a_warning()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions { SystemProperties = new Dictionary<string, string> { ["jute.maxbuffer"] = "262144" } }
        );
        await using var other = new InMemoryTestServer();

        Says(
            await CheckAsync([], $"ZooKeeper={server.ConnectString},{other.ConnectString}"),
            1,
            "error .* do not belong to one ensemble",
            $"warning +{server.ConnectString} accepts requests of up to 25[56] KiB.* jute.maxbuffer",
            $"ok +{other.ConnectString} accepts requests of up to 1024 KiB"
        );
    }

    [Fact]
    public async Task Local_sessions_without_upgrade_are_named_by_the_check_and_logged_once()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions
            {
                // Only a server in quorum mode has local sessions.
                Config = new Dictionary<string, string>
                {
                    ["standaloneEnabled"] = "false",
                    ["initLimit"] = "40",
                    ["syncLimit"] = "40",
                    ["server.1"] = $"127.0.0.1:{FreePort.Next()}:{FreePort.Next()}",
                    ["localSessionsEnabled"] = "true",
                    ["dataDir"] = await NewMemberDirectoryAsync(),
                },
            }
        );
        await using InProcessService service = await InProcessService.StartOnAsync(server.ConnectString);

        Says(await CheckAsync([], $"ZooKeeper={server.ConnectString}"), 1, "error .* local sessions .* localSessionsUpgradingEnabled=true");
        await Eventually.TrueAsync("the cause is logged", () =>
            service.Log.Contains("localSessionsUpgradingEnabled", StringComparison.Ordinal)
        );
        Assert.Matches(
            "Error.*localSessionsUpgradingEnabled",
            Assert.Single(service.Log.Split('\n'), line => line.Contains("\"Error\"", StringComparison.Ordinal))
        );

        async Task<string> NewMemberDirectoryAsync()
        {
            await File.WriteAllTextAsync($"{_directory}/myid", "1\n");
            return _directory;
        }
    }

    [Fact]
    public async Task Unreachable_ZooKeeper_is_an_error() =>
        Says(
            await CheckAsync([], $"ZooKeeper=127.0.0.1:{FreePort.Next()}", "StoreDeadlineMs=100"),
            1,
            "ok .* state is in ZooKeeper at 127.0.0.1:[0-9]+, under /lockservice",
            "error .* cannot be used",
            "warning .* does not respond"
        );

    [Fact]
    public async Task Low_process_limits_are_warnings_and_the_check_leaves_no_files()
    {
        Says(
            await CheckAsync(
                ["DOTNET_GCHeapHardLimit=10000000", "prlimit", "--nofile=1000"],
                $"DataDirectory={_directory}/data",
                $"AuditFile={_directory}/logs/audit.log",
                "EmbeddedMaxMegabytes=384"
            ),
            0,
            "warning .* may open 1000 files",
            "warning .* heap limit is 256 MiB",
            $"ok .* state is in the embedded store at {_directory}/data",
            ".* A write to the disk of .* takes"
        );

        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    public async Task Default_size_of_the_embedded_store_follows_the_heap_limit() =>
        Says(
            await CheckAsync(["DOTNET_GCHeapHardLimit=10000000"], $"DataDirectory={_directory}/data"),
            0,
            "ok .* heap limit is 256 MiB, and the embedded store may use 85 MiB"
        );

    [Fact]
    public async Task All_startup_errors_are_reported_together() =>
        Says(
            await CheckAsync(
                ["ASPNETCORE_URLS=https://*:8443", $"Kestrel__Certificates__Default__Path={_directory}/none"],
                "Store=embedded",
                "Anonymous=true",
                "AuditFile=/sys/audit.log",
                "DataDirectory=/sys/lockservice"
            ),
            1,
            "error .* certificate .* cannot be used",
            "error .* cannot write to /sys/lockservice",
            "error .*AuditFile: .* cannot write to /sys/audit.log",
            "warning .* has full access. Replace LockService__Anonymous with LockService__KeyFile"
        );

    [Theory]
    [InlineData(2, "ok ")]
    [InlineData(30, "warning ")]
    public async Task Slow_disk_is_a_warning(int milliseconds, string verdict)
    {
        var clock = new FakeTimeProvider();
        using var output = new StringWriter { NewLine = "\n" };

        await new CheckReport(output, clock).MeasureAsync("a disk", () =>
            Task.Run(() => clock.Advance(TimeSpan.FromMilliseconds(milliseconds)))
        );

        Assert.Matches($"^{verdict}.* takes {milliseconds}.0 ms", output.ToString());
    }

    private static Task<ServiceCommand> CheckAsync(string[] environment, params string[] settings) =>
        ServiceCommand.RunAsync(
            environment,
            ["check", .. TestSettings.Arguments([$"StoreDeadlineMs={TestService.PatientStoreDeadlineMs}", .. settings])]
        );

    private static void Says(ServiceCommand check, int exitCode, params string[] lines)
    {
        Assert.True(check.ExitCode == exitCode, check.Output + check.Errors);
        Assert.All(lines, line => Assert.True(Regex.IsMatch(check.Output, $"^{line}", RegexOptions.Multiline), check.Output));
    }
}
