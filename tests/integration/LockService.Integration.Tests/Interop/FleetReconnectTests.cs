using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>An instance on one core, and a fleet of Go clients on the other. tests/run.sh therefore runs this class alone.</summary>
[Trait("Category", "Long")]
public sealed class FleetReconnectTests : IDisposable
{
    /// <summary>The certificate has an RSA key, whose signature is the costly part of a handshake.</summary>
    private const string CreateCredentials = """
        cd "$0"
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lockservice -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt
        "$1" new-key fleet > key
        tail -n +2 key | jq '{ principals: [.permissions = ["use *"]] }' > principals.json
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-fleet-");
    private readonly Uri _address = new($"https://127.0.0.1:{FreePort.Next()}");

    public void Dispose() => _directory.Delete(recursive: true);

    /// <summary>The fleet has twice the connections that docs/operations/scaling.md allows for one core.</summary>
    [Fact]
    public async Task Holders_keep_leases_of_10s_while_4000_waits_reconnect_over_TLS_after_a_crash()
    {
        await GoClientTests.RunAsync("go", "build", "-o", PathOf("fleet"), "./internal/fleet");
        await Tool.RunAsync("bash", "-ec", CreateCredentials, _directory.FullName, ServiceProcess.Executable);
        await using ServiceProcess first = await StartServiceAsync();
        await first.ReadyAsync();
        using Process fleet = StartFleet();
        try
        {
            Assert.Equal(
                "ready",
                await Eventually.CompletesAsync("the fleet has started", fleet.StandardOutput.ReadLineAsync(), s_timeout)
            );

            await first.KillAsync();
            await using ServiceProcess second = await StartServiceAsync();
            await fleet.StandardInput.WriteLineAsync();

            Assert.Equal("lost 0", await Eventually.CompletesAsync("the fleet reports", fleet.StandardOutput.ReadLineAsync(), s_timeout));
        }
        finally
        {
            fleet.Kill();
        }
    }

    private Task<ServiceProcess> StartServiceAsync()
    {
        string[] settings =
        [
            "--LockService:Store=embedded",
            $"--LockService:DataDirectory={PathOf("data")}",
            $"--LockService:KeyFile={PathOf("principals.json")}",
            $"--Kestrel:Certificates:Default:Path={PathOf("tls.crt")}",
            $"--Kestrel:Certificates:Default:KeyPath={PathOf("tls.key")}",
        ];
        return ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            "",
            ["DOTNET_PROCESSOR_COUNT=2", "taskset", "-c", "0"],
            settings,
            _address
        );
    }

    private Process StartFleet()
    {
        var start = new ProcessStartInfo("taskset", ["-c", "1", PathOf("fleet"), "-clients=200", "-waits=20", "-ttl=10s"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                ["LOCKSERVICE_URL"] = $"{_address}",
                ["LOCKSERVICE_KEY_FILE"] = PathOf("key"),
                ["LOCKSERVICE_CA_FILE"] = PathOf("tls.crt"),
            },
        };
        return Process.Start(start)!;
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);
}
