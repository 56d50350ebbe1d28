using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>X-Forwarded-For is accepted only from trusted proxies.</summary>
public sealed class ForwardedAddressTests
{
    [Fact]
    public async Task Forwarded_header_is_ignored_by_default_even_if_the_framework_trusts_all_proxies()
    {
        // This is the setting behind ASPNETCORE_FORWARDEDHEADERS_ENABLED. The service would reject it on the command line.
        await using var service = new ServiceFactory(host =>
            host.UseSetting("urls", "http://127.0.0.1:0")
                .UseSetting("LockService:Store", "memory")
                .UseSetting("LockService:Anonymous", "true")
                .ConfigureAppConfiguration(configuration => configuration.AddInMemoryCollection([new("ForwardedHeaders_Enabled", "true")]))
        );
        service.UseKestrel();

        Assert.Equal("127.0.0.1", await OwnerAsync(new Caller(service.CreateClient()), "203.0.113.9"));
    }

    [Fact]
    public async Task Forwarded_addresses_are_followed_only_through_trusted_proxies()
    {
        await using InProcessService service = await InProcessService.StartAsync("Anonymous=true", "TrustedProxies=127.0.0.1,10.1.0.0/16");

        Assert.Equal("198.51.100.4", await OwnerAsync(service.Caller, "203.0.113.9, 198.51.100.4, 10.1.2.3"));
    }

    [Fact]
    public async Task Forwarded_header_from_an_unlisted_proxy_is_ignored()
    {
        await using InProcessService service = await InProcessService.StartAsync("Anonymous=true", "TrustedProxies=10.1.0.0/16");

        Assert.Equal("127.0.0.1", await OwnerAsync(service.Caller, "203.0.113.9"));
    }

    /// <summary>Acquires a lock without naming an owner, so that the owner is the client's address.</summary>
    private static async Task<string> OwnerAsync(Caller caller, string forwarded)
    {
        Response granted = await caller.PostAsync("/v1/locks/a/acquire", null, ("X-Forwarded-For", forwarded));
        return granted.Expect(200).Text("owner");
    }
}
