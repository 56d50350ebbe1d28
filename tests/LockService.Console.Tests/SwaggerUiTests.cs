using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Console.Tests;

/// <summary>Follows the introduction of Swagger UI in a browser.</summary>
[Collection(SharedConsole.Name)]
public sealed class SwaggerUiTests(ConsoleFixture fixture)
{
    private const int ScreenHeight = 1080;
    private const float TimeoutMs = 90_000;

    [Fact]
    public async Task Core_operations_come_first_fit_on_a_screen_and_succeed_by_clicking_only()
    {
        // A service without authentication, as after `dotnet run`.
        DirectoryInfo directory = Directory.CreateTempSubdirectory("lockservice-swagger-");
        await using (
            ServiceProcess service = await ServiceProcess.StartAsync(
                ServiceProcess.BuiltAssembly,
                "",
                [],
                [$"--LockService:DataDirectory={directory.FullName}"]
            )
        )
        {
            await service.ReadyAsync();
            IPage page = await fixture.NewPageAsync(
                new()
                {
                    ViewportSize = new() { Width = 1280, Height = ScreenHeight },
                }
            );
            page.SetDefaultTimeout(TimeoutMs);
            await page.GotoAsync(new Uri(service.Address, "/swagger").ToString());

            await ExecuteAsync(page, tag: 0, position: 0, "acquire", "200", "fencingToken");
            await ExecuteAsync(page, tag: 0, position: 1, "renew", "200", "fencingToken");
            await ExecuteAsync(page, tag: 0, position: 2, "release", "204", "");
            await ExecuteAsync(page, tag: 1, position: 0, "increment", "200", "\"value\": 1");
            await ExecuteAsync(page, tag: 2, position: 0, "enqueue", "201", "messageId");
            await ExecuteAsync(page, tag: 2, position: 1, "dequeue", "200", "leaseId");
            await ExecuteAsync(page, tag: 2, position: 2, "ack", "200", "\"acked\": 1");
            await page.CloseAsync();
        }

        directory.Delete(recursive: true);
    }

    private static async Task ExecuteAsync(IPage page, int tag, int position, string verb, string status, string text)
    {
        ILocator operation = page.Locator(".opblock-tag-section").Nth(tag).Locator(".opblock").Nth(position);
        ILocator summary = operation.Locator(".opblock-summary-control");
        await Assertions.Expect(summary).ToContainTextAsync(verb, new() { Timeout = TimeoutMs });
        await summary.ClickAsync();
        await operation.GetByRole(AriaRole.Button, new() { Name = "Execute" }).ClickAsync();

        ILocator response = operation.Locator(".live-responses-table tbody");
        await Assertions.Expect(response.Locator(".response-col_status")).ToHaveTextAsync(status, new() { Timeout = TimeoutMs });
        await Assertions.Expect(response).ToContainTextAsync(text);
        Assert.InRange((await operation.BoundingBoxAsync())!.Height, 1, ScreenHeight);
        await summary.ClickAsync();
    }
}
