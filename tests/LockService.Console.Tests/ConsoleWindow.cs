using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Console.Tests;

/// <summary>
/// A window with the console, used like people do: by what they read there. Whatever else it is for, at its end nothing has left the host and no script has
/// failed.
/// </summary>
internal sealed class ConsoleWindow(IBrowserContext context) : IAsyncDisposable
{
    /// <summary>Far more than anything here needs, so that a loaded machine does not fail a test.</summary>
    private const float Deadline = 90_000;

    private readonly ConcurrentQueue<string> _wrong = new();

    internal IPage Page { get; private set; } = null!;

    internal ILocator Main => Page.Locator("main");

    internal ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    internal async Task OpenAsync(string view, string? key)
    {
        context.SetDefaultTimeout(Deadline);
        if (key is not null)
        {
            await context.AddInitScriptAsync($"sessionStorage.setItem('lockservice-key', {JsonSerializer.Serialize(key)})");
        }

        Page = await context.NewPageAsync();
        Page.Request += (_, request) => Note(new Uri(request.Url).Host != "127.0.0.1", $"left the host: {request.Url}");
        Page.PageError += (_, error) => Note(true, error);
        // That a request failed is told by the browser itself; the page's own errors, and breaches of its policy, are not.
        Page.Console += (_, message) =>
            Note(message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal), message.Text);
        await GoAsync(view);
    }

    internal Task GoAsync(string view) => Page.GotoAsync($"/console#/{view}");

    /// <summary>Waits until the view has this text somewhere.</summary>
    internal Task SeeAsync(string text) => See(Main.GetByText(text).First);

    internal static Task See(ILocator what) => Assertions.Expect(what).ToBeVisibleAsync(new() { Timeout = Deadline });

    internal Task PressAsync(string button) => Main.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();

    /// <summary>Fills in what a dialog asks for, and confirms it.</summary>
    internal async Task ConfirmAsync(string button, params (string Label, string Value)[] fields)
    {
        foreach ((string label, string value) in fields)
        {
            await Dialog.GetByLabel(label).FillAsync(value);
        }

        await Dialog.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await context.DisposeAsync();
        Assert.Empty(_wrong);
    }

    private void Note(bool isWrong, string text)
    {
        if (isWrong)
        {
            _wrong.Enqueue(text);
        }
    }
}
