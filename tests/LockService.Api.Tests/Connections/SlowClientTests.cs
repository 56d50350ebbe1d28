using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>Slow clients cannot tie up the service's resources.</summary>
public sealed class SlowClientTests(ServiceFixture fixture)
{
    [Fact]
    public async Task Request_whose_body_never_arrives_times_out()
    {
        string head =
            "POST /v1/locks/slow/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1000\r\n\r\n{";

        string response = await RawRequest.SendAsync(fixture.Service.Address, head);

        Assert.StartsWith("HTTP/1.1 408 ", response, StringComparison.Ordinal);
        Assert.Contains("application/problem+json", response, StringComparison.Ordinal);
    }
}
