using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>Clients that take their time cost the others nothing.</summary>
public sealed class SlowClientTests : IAsyncLifetime
{
    private ServiceProcess _service = null!;

    public async Task InitializeAsync() => _service = await ServiceProcess.StartAsync(ServiceProcess.BuiltAssembly, "127.0.0.1:1");

    public async Task DisposeAsync() => await _service.DisposeAsync();

    [Fact]
    public async Task A_body_that_does_not_come_is_given_up()
    {
        string head =
            "POST /v1/locks/slow/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1000\r\n\r\n{";

        string answer = await RawRequest.SendAsync(_service.Address, head);

        Assert.StartsWith("HTTP/1.1 408 ", answer, StringComparison.Ordinal);
        Assert.Contains("application/problem+json", answer, StringComparison.Ordinal);
    }
}
