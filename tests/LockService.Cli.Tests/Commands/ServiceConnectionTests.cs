using System.Net;
using System.Text;
using LockService.Client;
using LockService.Contracts;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>How every command reaches the service: the key, proxies, and retries during an outage.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class ServiceConnectionTests(ServiceFixture service)
{
    [Fact]
    public async Task Read_command_reports_its_retries_and_fails_if_the_service_is_down()
    {
        string[] commands = ["status", "lock get report", "lock watch report"];
        var address = new Uri($"http://127.0.0.1:{FreePort.Next()}");

        foreach (
            (int exitCode, _, string errors) in await Task.WhenAll(
                commands.Select(command => Lockctl.RunAsync(address, command.Split(' ')))
            )
        )
        {
            Assert.Equal(125, exitCode);
            Assert.Matches("cannot be reached: Connection refused. Retrying for 12 s.\n.*LOCKSERVICE_URL", errors);
        }
    }

    [Fact]
    public async Task Proxy_variable_applies_to_remote_hosts_but_not_to_loopback()
    {
        // The service plays the proxy for the remote host, and rejects the foreign Host header. Nothing listens on the other proxy.
        await using Lockctl remote = Lockctl.Start(
            new Uri("http://locks.invalid"),
            [$"http_proxy={service.Address}"],
            ["counter", "increment", "proxied"]
        );
        await using Lockctl local = Lockctl.Start(
            service.Address,
            [$"http_proxy=http://127.0.0.1:{FreePort.Next()}", "no_proxy=", "NO_PROXY="],
            ["counter", "increment", "direct"]
        );

        Assert.Equal(0, await local.EndAsync());
        Assert.Contains(ErrorCodes.ForbiddenHost, await remote.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("election campaign outlasting -- true")]
    [InlineData("run outlasting --once-per 1d --zone UTC -- true")]
    public async Task Unlimited_wait_survives_a_70_second_outage(string command)
    {
        Task outage = service.SimulateOutageAsync(TimeSpan.FromSeconds(70));

        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, command.Split(' '));

        await outage;
        Assert.Equal(0, exitCode);
        Assert.Contains("Retrying until the wait ends.", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_key_is_in_the_same_variable_for_all_clients()
    {
        using var recorder = new AuthorizationRecorder();
        LockServiceClient keyed;
        Environment.SetEnvironmentVariable("LOCKSERVICE_KEY", "secret");
        try
        {
            keyed = new LockServiceClient(new LockServiceOptions { Handler = recorder });
        }
        finally
        {
            Environment.SetEnvironmentVariable("LOCKSERVICE_KEY", null);
        }

        await using (keyed)
        {
            await Assert.ThrowsAnyAsync<LockServiceException>(() => keyed.Counters.GetAsync("c"));
        }

        Assert.Equal("Bearer secret", recorder.Authorization);
        string[] programs = Directory.GetFiles(Path.GetDirectoryName(Repository.File("examples/README.md"))!, "*old*ock.*");
        Assert.Equal(2, programs.Length);
        Assert.All(programs, program => Assert.Contains("LOCKSERVICE_KEY", File.ReadAllText(program), StringComparison.Ordinal));
    }

    /// <summary>Records the credential of a request, and rejects the request.</summary>
    private sealed class AuthorizationRecorder : HttpMessageHandler
    {
        internal string? Authorization { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Authorization = request.Headers.Authorization?.ToString();
            var problem = new StringContent("""{"status":403,"code":"forbidden"}""", Encoding.UTF8, "application/problem+json");
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.Forbidden) { Content = problem });
        }
    }
}
