using System.Net.Http.Json;
using LockService.TestHost;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

namespace Shop.Tests;

public sealed class ShopTests(LockServiceTestHost service) : IClassFixture<LockServiceTestHost>
{
    [Fact(Timeout = 300_000)]
    public async Task Concurrent_requests_issue_one_invoice_which_is_mailed_and_cleaned_up()
    {
        CancellationToken timeout = TestContext.Current.CancellationToken;
        await using var factory = new WebApplicationFactory<Program>();
        using HttpClient http = factory.WithWebHostBuilder(host => host.UseSetting("LockService:Url", $"{service.Url}")).CreateClient();
        Assert.Contains("/invoices", await http.GetStringAsync("/swagger/v1/swagger.json", timeout));
        while (await http.GetAsync("/health", timeout) is { IsSuccessStatusCode: false })
        {
            await Task.Delay(100, timeout);
        }

        HttpResponseMessage[] responses = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(_ => http.PostAsync("/orders/17/invoice?email=ada@example.com", content: null, timeout))
        );

        foreach (HttpResponseMessage response in responses)
        {
            Invoice? invoice = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Invoice>(timeout);
            Assert.Equal(1, invoice?.Number);
        }

        // The consumer and the leader work in the background.
        while (await http.GetFromJsonAsync<Invoice[]>("/invoices", timeout) is not [{ IsMailed: true, Email: null }])
        {
            await Task.Delay(100, timeout);
        }
    }
}
