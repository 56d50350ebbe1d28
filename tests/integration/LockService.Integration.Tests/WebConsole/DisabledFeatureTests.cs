using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

[Collection(SharedConsole.Name)]
public sealed class DisabledFeatureTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Console_shows_the_stable_core_hides_disabled_features_and_shows_no_errors()
    {
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(
            "",
            "--LockService:Store=memory",
            "--LockService:DisabledFeatures=all"
        );
        await service.ReadyAsync();

        await using ConsoleWindow window = await fixture.OpenAsync("owners", who: null, new() { BaseURL = service.Address.ToString() });

        await window.SeeAsync("No client holds or waits for one of these resources.");
        Assert.Empty(await window.Main.GetByRole(AriaRole.Alert).AllAsync());
        Assert.Equal(
            ["Overview", "Waits", "Owners", "Locks", "Counters", "Queues", "Semaphores", "Elections", "Swagger UI"],
            await window.Page.Locator("nav a").AllTextContentsAsync()
        );
        Assert.DoesNotContain("Preview", await window.Page.Locator("nav").TextContentAsync(), StringComparison.Ordinal);
        using HttpResponseMessage added = await service.Http.PostAsync(new Uri("/v1/counters/orders/increment", UriKind.Relative), null);
        added.EnsureSuccessStatusCode();
        await window.GoAsync("");
        await Assertions
            .Expect(window.Main.Locator(".totals .panel"))
            .ToHaveTextAsync(["Locks 0", "Counters 1", "Queues 0"], new() { UseInnerText = true });
        await window.SeeAsync("The service is healthy");
        await window.GoAsync("groups/workers");
        await window.SeeAsync("LockService:DisabledFeatures");
    }
}
