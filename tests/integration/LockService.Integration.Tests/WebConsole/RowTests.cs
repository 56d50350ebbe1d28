using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>How the rows of a list (<c>list.js</c>) react to the mouse.</summary>
[Collection(SharedConsole.Name)]
public sealed class RowTests(ConsoleFixture fixture)
{
    private const string Holder = ".holders .truncated[title]:visible";
    private const string TimeBar = ".track";

    private readonly string _name = $"zz-row-{Guid.NewGuid():n}";

    [Theory]
    [InlineData(Holder)]
    [InlineData(TimeBar)]
    public async Task Click_on_a_long_holder_or_the_time_bar_opens_the_row(string part)
    {
        await using ConsoleWindow window = await OpenListAsync();

        await window.Main.Locator(part).ClickAsync(new() { Force = true });

        await Assertions.Expect(window.Page).ToHaveURLAsync(new Regex($"#/locks/{_name}$"));
    }

    [Theory]
    [InlineData(MouseButton.Left, KeyboardModifier.ControlOrMeta)]
    [InlineData(MouseButton.Middle)]
    public async Task Control_click_or_middle_click_on_a_long_holder_opens_the_row_in_a_new_tab(
        MouseButton button,
        params KeyboardModifier[] keys
    )
    {
        await using ConsoleWindow window = await OpenListAsync();

        IPage tab = await window.Page.Context.RunAndWaitForPageAsync(() =>
            window.Main.Locator(Holder).ClickAsync(new() { Button = button, Modifiers = keys })
        );

        await Assertions.Expect(tab).ToHaveURLAsync(new Regex($"#/locks/{_name}$"));
        await AssertListIsOpenAsync(window);
    }

    [Fact]
    public async Task Selecting_a_long_holder_does_not_open_the_row()
    {
        await using ConsoleWindow window = await OpenListAsync();
        ILocator holder = window.Main.Locator(Holder);

        await holder.HoverAsync(
            new()
            {
                Position = new() { X = 1, Y = 8 },
            }
        );
        await window.Page.Mouse.DownAsync();
        await holder.HoverAsync();
        await window.Page.Mouse.UpAsync();

        await AssertListIsOpenAsync(window);
        Assert.StartsWith("work", await window.Page.EvaluateAsync<string>("getSelection().toString()"), StringComparison.Ordinal);
    }

    private async Task<ConsoleWindow> OpenListAsync()
    {
        await fixture.Ada.PostAsync($"locks/{_name}/acquire", new { owner = $"worker-{Guid.NewGuid()}", ttlMs = 600_000 });
        ConsoleWindow window = await fixture.OpenAsync($"locks?prefix={_name}", fixture.Ada);
        await ConsoleWindow.See(window.Main.Locator(Holder));
        return window;
    }

    private async Task AssertListIsOpenAsync(ConsoleWindow window) =>
        Assert.Equal($"#/locks?prefix={_name}", await window.Page.EvaluateAsync<string>("location.hash"));
}
