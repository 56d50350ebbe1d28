using System.Runtime.Loader;
using LockService.TestHost;
using Microsoft.Extensions.Options;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The in-process service for the tests of applications.</summary>
public sealed class TestHostTests(LockServiceTestHost service) : IClassFixture<LockServiceTestHost>
{
    [Fact]
    public async Task Second_acquire_fails_while_the_lock_is_held()
    {
        await using LockServiceClient client = service.CreateClient();
        await using LockHandle held = await client.Locks.AcquireAsync("report");

        Assert.Null(await client.Locks.TryAcquireAsync("report"));
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Each_host_has_its_own_state_and_stops_listening_when_disposed_repeatedly()
    {
        await using var other = new LockServiceTestHost();
        await using LockServiceClient first = service.CreateClient();
        await using LockServiceClient second = other.CreateClient();
        using var http = new HttpClient();

        Assert.Equal(1, (await first.Counters.IncrementAsync("c")).Value);
        Assert.Equal(1, (await second.Counters.IncrementAsync("c")).Value);
        await other.DisposeAsync();
        await Task.Run(other.Dispose);

        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(other.Url));
    }

    [Fact]
    public async Task Service_uses_its_own_copies_of_its_packages_and_shares_the_framework()
    {
        using var http = new HttpClient { BaseAddress = service.Url };
        await http.GetStringAsync("/swagger/index.html");

        AssemblyLoadContext server = Assert.Single(AssemblyLoadContext.All, context => context.Name == "LockService");
        string?[] loaded = [.. server.Assemblies.Select(assembly => assembly.GetName().Name)];

        Assert.Contains("Microsoft.OpenApi", loaded);
        Assert.Contains("LockService.Contracts", loaded);
        Assert.DoesNotContain("System.Diagnostics.DiagnosticSource", loaded);
    }

    [Fact]
    public void Misspelled_setting_is_reported() =>
        Assert.Contains("MaxWaiters", Assert.Throws<OptionsValidationException>(() => new Misspelled()).Message, StringComparison.Ordinal);

    private sealed class Misspelled() : LockServiceTestHost(new Dictionary<string, string?> { ["LockService:MaxWaiter"] = "5" });
}
