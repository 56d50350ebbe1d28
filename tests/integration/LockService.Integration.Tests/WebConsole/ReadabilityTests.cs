using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>Long or blank data of clients leaves every view readable.</summary>
[Collection(SharedConsole.Name)]
public sealed class ReadabilityTests(ConsoleFixture fixture)
{
    private static readonly string s_text = $"Timeout{string.Concat(Enumerable.Repeat(" at Shop.Mailer.Send", 190))} end";

    private readonly string _name = $"zz-readable-{Guid.NewGuid():n}";

    [Theory]
    [InlineData(1280)]
    [InlineData(360)]
    public async Task No_row_of_any_view_grows_with_a_text_of_4_kB(int width)
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.CreateAllAsync(s_text);
        var screen = new ViewportSize { Width = width, Height = 740 };
        await using ConsoleWindow window = await fixture.OpenAsync("waits", fixture.Ada, new() { ViewportSize = screen });

        foreach (string view in scene.Views)
        {
            await window.LoadAsync(view);

            int highest = await window
                .Main.Locator("li, .row")
                .EvaluateAllAsync<int>("all => Math.max(0, ...all.map(row => row.offsetHeight))");
            Assert.True(highest < 260, $"{view} has a row of {highest} px");
            Assert.True(await window.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), $"{view} is too wide");
        }
    }

    [Fact]
    public async Task Message_has_two_lines_with_the_reason_first_and_long_metadata_can_be_opened()
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.CreateAllAsync(s_text);
        await using ConsoleWindow window = await fixture.OpenAsync($"queues/{_name}", fixture.Ada);
        ILocator row = window.Main.GetByRole(AriaRole.List, new() { Name = "Messages" }).Locator("li");

        Assert.InRange((await row.BoundingBoxAsync())!.Height, 30, 60);
        Assert.True((await row.Locator("q").BoundingBoxAsync())!.Y < (await row.Locator("code").BoundingBoxAsync())!.Y);

        await window.GoAsync($"locks/{_name}");
        await window.Main.Locator("summary").ClickAsync();
        Assert.True((await window.Main.Locator(".holder").BoundingBoxAsync())!.Height > 260);
    }

    [Theory]
    [InlineData(1280)]
    [InlineData(360)]
    public async Task Row_of_a_leased_message_shows_its_consumer_beside_a_long_reason(int width)
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.EnqueueAsync("a parcel");
        await fixture.Ada.PostAsync(
            $"queues/{_name}/nack",
            new { leaseIds = new[] { await scene.DequeueAsync("first") }, reason = s_text }
        );
        await scene.DequeueAsync("mailer-7d9f8b6c5-x2k4q");
        var screen = new ViewportSize { Width = width, Height = 1400 };

        await using ConsoleWindow window = await fixture.OpenAsync($"queues/{_name}", fixture.Ada, new() { ViewportSize = screen });

        await Assertions.Expect(window.Main.Locator(".message .who .tail")).ToBeInViewportAsync(new() { Ratio = 0.99f });
        await Assertions.Expect(window.Main.Locator(".message q")).ToBeInViewportAsync();
    }

    [Theory]
    [InlineData("")]
    [InlineData(" \n ")]
    public async Task Message_with_a_blank_body_can_be_opened(string body)
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.EnqueueAsync(body);
        await using ConsoleWindow window = await fixture.OpenAsync($"queues/{_name}", fixture.Ada);

        await window.Main.GetByRole(AriaRole.List, new() { Name = "Messages" }).Locator("li").ClickAsync();

        await Assertions.Expect(window.Dialog).ToContainTextAsync("Not delivered yet");
    }
}
