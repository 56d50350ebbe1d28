using System.Security.Cryptography.X509Certificates;
using LockService.Api.Commands;
using LockService.Api.Hosting;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Commands;

/// <summary>The <c>health</c> command, which container health checks run.</summary>
public sealed class HealthCommandTests
{
    [Fact]
    public async Task A_ready_instance_is_healthy_by_http_and_by_https()
    {
        using var authority = new CertificateAuthority();
        using X509Certificate2 certificate = authority.IssueServer();
        string file = Path.GetTempFileName();
        await File.WriteAllBytesAsync(file, certificate.Export(X509ContentType.Pkcs12));
        var secure = new Uri($"https://127.0.0.1:{FreePort.Next()}");
        await using InProcessService service = await InProcessService.StartOnAsync(
            "",
            [$"--Kestrel:Certificates:Default:Path={file}"],
            secure,
            configure: null
        );
        await service.ReadyAsync();

        // The command always connects to the instance, which would also serve a request that is meant for an HTTP proxy.
        Assert.Equal(
            new(0, "", ""),
            await ServiceCommand.RunAsync(
                [$"ASPNETCORE_URLS=http://0.0.0.0:{service.Address.Port}", "http_proxy=socks5://127.0.0.1:1", "no_proxy=", "NO_PROXY="],
                "health"
            )
        );
        await HealthCommand.RunAsync([$"--urls=https://*:{secure.Port}"]);
        File.Delete(file);
    }

    [Fact]
    public async Task Instance_that_has_no_ZooKeeper_or_has_stopped_is_unhealthy()
    {
        await using InProcessService service = await InProcessService.StartOnAsync($"127.0.0.1:{FreePort.Next()}");

        ServiceCommand alone = await ServiceCommand.RunAsync([], "health", $"--urls={service.Address}");
        StartupException ended = await Assert.ThrowsAsync<StartupException>(() =>
            HealthCommand.RunAsync([$"--urls=http://127.0.0.1:{FreePort.Next()}"])
        );

        Assert.Equal(1, alone.ExitCode);
        Assert.Contains("/readyz returned 503", alone.Errors, StringComparison.Ordinal);
        Assert.Contains("/readyz does not respond", ended.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Urls_in_the_server_certificate_are_not_fetched()
    {
        using var trap = new CertificateUrlTrap();

        await ServiceCommand.RunAsync([], "health", $"--urls={trap.Server}");

        await Eventually.TrueAsync("the certificate was validated", () => trap.Visits > 0);
        Assert.Equal(0, trap.Downloads);
    }
}
