using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>How the console displays names, and how it puts them into request paths.</summary>
public sealed class NameTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    /// <summary>Returns the text of the elements that are cut off, or that extend beyond their row.</summary>
    private const string FindCutOff = """
        all => all.filter(element => {
          const box = element.getBoundingClientRect();
          const row = element.closest('.row, li, h1').getBoundingClientRect();
          const isClipped = [element, ...element.querySelectorAll('.truncated > span')].some(part => part.scrollWidth > part.clientWidth);
          return isClipped || box.right > row.right + 1 || box.bottom > row.bottom + 1;
        }).map(element => element.textContent)
        """;

    [Theory]
    [InlineData(1920)]
    [InlineData(1280)]
    [InlineData(800)]
    [InlineData(390)]
    public async Task Names_of_up_to_60_bytes_are_shown_in_full_in_every_list(int width)
    {
        string prefix = $"{width:0000}.";
        string name = $"{prefix}europe-west.accounts.billing-invoices-weekly-production";
        await CreateOneOfEachKindAsync($"{prefix}billing-invoices-daily-production");
        await CreateOneOfEachKindAsync(name);
        string[] kinds = ["locks", "counters", "queues", "semaphores", "elections", "groups", "rate-limits", "config"];
        string[] views = [.. kinds.Select(kind => $"{kind}?prefix={prefix}"), $"owners?text={prefix}", $"groups/{name}"];
        var screen = new ViewportSize { Width = width, Height = 740 };
        await using ConsoleWindow window = await fixture.OpenAsync("waits", fixture.Ada, new() { ViewportSize = screen });

        List<string> cutOff = [];
        foreach (string view in views)
        {
            await window.GoAsync(view);
            await Assertions.Expect(window.Page.Locator("[aria-current]")).ToHaveAttributeAsync("href", $"#/{view.Split('?', '/')[0]}");
            await ConsoleWindow.See(window.Main.Locator(".name, .who").GetByText(name).First);
            string[] texts = await window.Main.Locator(".row > :first-child, .name, .who, .title").EvaluateAllAsync<string[]>(FindCutOff);
            cutOff.AddRange(texts.Select(text => $"{view}: {text}"));
            Assert.True(
                await window.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"),
                $"{view} is wider than the window"
            );
        }

        Assert.Empty(cutOff);
    }

    [Fact]
    public async Task Truncated_name_and_holder_in_a_list_have_their_whole_text_as_a_tooltip()
    {
        string name = $"tenant:{Guid.NewGuid()}:order:{Guid.NewGuid()}";
        string owner = $"worker-{Guid.NewGuid()}";
        await fixture.Ada.PostAsync($"locks/{name}/acquire", new { owner, ttlMs = 600_000 });
        await using ConsoleWindow window = await fixture.OpenAsync("locks?prefix=tenant", fixture.Ada);

        foreach (string text in (string[])[name, owner])
        {
            ILocator titled = window.Main.GetByTitle(text).First;
            await titled.HoverAsync(new() { Force = true });
            Assert.True(await titled.EvaluateAsync<bool>("element => element.matches(':hover')"), $"Another element covers {text}");
        }
    }

    [Theory]
    [InlineData("queues/.", "“.” is not a valid name")]
    [InlineData("config/%2E%2E", "“..” is not a valid name")]
    [InlineData("counters/50%", "Write % as %25")]
    public async Task Address_with_an_unusable_name_shows_an_error_and_sends_no_request(string view, string error)
    {
        await using ConsoleWindow window = await fixture.OpenAsync(view, fixture.Ada);

        Assert.Contains(error, await window.Main.InnerTextAsync(), StringComparison.Ordinal);
        Assert.Empty(window.Reads);
    }

    [Fact]
    public async Task Address_with_an_unescaped_slash_opens_the_whole_name_and_not_its_first_segment()
    {
        await fixture.Ada.PostAsync("counters/shop/increment", new { by = 1 });
        await fixture.Ada.PostAsync("counters/shop%2Forders/increment", new { by = 2 });

        await using ConsoleWindow window = await fixture.OpenAsync("counters/shop/orders", fixture.Ada);

        Assert.Equal("2", await window.Main.Locator(".figure").InnerTextAsync());
    }

    [Theory]
    [InlineData(".")]
    [InlineData("..")]
    public async Task New_configuration_key_named_like_a_dot_segment_is_rejected_by_the_console(string name)
    {
        await using ConsoleWindow window = await fixture.OpenAsync("config", fixture.Ada);
        await window.PressAsync("New key");

        await window.ConfirmAsync("Create", ("Name", name), ("Reason", "first version"));

        string error = await window.Dialog.Locator(".problem").InnerTextAsync();
        Assert.StartsWith($"“{name}” is not a valid name", error, StringComparison.Ordinal);
    }

    private async Task CreateOneOfEachKindAsync(string name)
    {
        await fixture.Ada.PostAsync($"locks/{name}/acquire", new { owner = name, ttlMs = 600_000 });
        await fixture.Ada.PostAsync($"counters/{name}/increment", new { });
        await fixture.Ada.PostAsync($"queues/{name}/enqueue", new { body = 1 });
        await fixture.Ada.PutAsync($"semaphores/{name}", new { limit = 5 });
        await fixture.Ada.PostAsync($"elections/{name}/campaign", new { candidate = name, ttlMs = 600_000 });
        await fixture.Ada.PostAsync($"groups/{name}/join", new { member = name, ttlMs = 600_000 });
        await fixture.Ada.PostAsync($"rate-limits/{name}/take", new { limit = 1, windowMs = 3_600_000 });
        await fixture.Ada.PutAsync($"config/{name}", new { });
    }
}
