using System.Net.Http.Json;
using LockService.TestHost;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

namespace Shop.Tests;

public sealed class ShopTests(LockServiceTestHost service) : IClassFixture<LockServiceTestHost>
{
    [Fact(Timeout = 300_000)]
    public async Task Concurrent_requests_place_one_order_which_is_mailed_and_cleaned_up()
    {
        CancellationToken timeout = TestContext.Current.CancellationToken;
        await using var factory = new WebApplicationFactory<Program>();
        using HttpClient http = factory.WithWebHostBuilder(host => host.UseSetting("LockService:Url", $"{service.Url}")).CreateClient();
        Assert.Contains("/orders", await http.GetStringAsync("/swagger/v1/swagger.json", timeout));
        while (await http.GetAsync("/health", timeout) is { IsSuccessStatusCode: false })
        {
            await Task.Delay(100, timeout);
        }

        HttpResponseMessage[] responses = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(_ => http.PostAsync("/carts/17/order?email=ada@example.com", content: null, timeout))
        );

        foreach (HttpResponseMessage response in responses)
        {
            Order? order = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Order>(timeout);
            Assert.Equal(1, order?.Number);
        }

        // The consumer and the leader work in the background.
        while (await http.GetFromJsonAsync<Order[]>("/orders", timeout) is not [{ IsMailed: true, Email: null }])
        {
            await Task.Delay(100, timeout);
        }
    }
}
