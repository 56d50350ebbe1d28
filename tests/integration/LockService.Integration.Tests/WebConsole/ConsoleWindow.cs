using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>
/// A browser window with the console, driven by visible text. Disposing it fails the test if a script threw or a request left the host.
/// </summary>
internal sealed class ConsoleWindow(IBrowserContext context) : IAsyncDisposable
{
    /// <summary>In milliseconds. Generous, so that a loaded machine does not fail a test.</summary>
    internal const float Deadline = 90_000;

    private readonly ConcurrentQueue<string> _errors = new();

    /// <summary>The paths below <c>/v1/</c>, with their queries, that the console has read. Event streams are not included.</summary>
    internal ConcurrentQueue<string> Reads { get; } = new();

    internal IPage Page { get; private set; } = null!;

    internal ILocator Main => Page.Locator("main");

    internal ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    /// <summary>The report of the last change.</summary>
    internal ILocator Outcome => Page.Locator("#outcome");

    /// <summary>The value that the view shows under a label.</summary>
    internal ILocator Fact(string name) => Main.Locator($"dt:text-is('{name}') + dd");

    internal async Task OpenAsync(string view, string? key)
    {
        context.SetDefaultTimeout(Deadline);
        if (key is not null)
        {
            await context.AddInitScriptAsync($"sessionStorage.setItem('lockservice-key', {JsonSerializer.Serialize(key)})");
        }

        Page = await context.NewPageAsync();
        Page.Request += (_, request) => Note(new Uri(request.Url).Host != "127.0.0.1", $"left the host: {request.Url}");
        Page.Request += (_, request) =>
        {
            bool isStream = request.Headers.GetValueOrDefault("accept") == "text/event-stream";
            if (request.Method == "GET" && !isStream && request.Url.Split("/v1/", 2) is [_, var path])
            {
                Reads.Enqueue(path);
            }
        };
        Page.PageError += (_, error) => Note(true, error);
        // The browser logs every 4xx response as an error. All other errors, including CSP violations, fail the test.
        Page.Console += (_, message) =>
            Note(message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal), message.Text);
        await GoAsync(view);
    }

    internal Task GoAsync(string view) => Page.GotoAsync($"/console#/{view}");

    /// <summary>Gives the page a clock that runs normally, and that a test can fast-forward.</summary>
    internal async Task UseFakeClockAsync()
    {
        await Page.Clock.InstallAsync();
        // Without a reload, the page would still have timers of the real clock.
        await Page.ReloadAsync();
    }

    /// <summary>Makes the console believe that its tab is hidden. It then stops polling, so that the view keeps its state.</summary>
    internal Task HideTabAsync() =>
        Page.EvaluateAsync(
            "Object.defineProperty(document, 'hidden', { value: true }); document.dispatchEvent(new Event('visibilitychange'))"
        );

    /// <summary>Opens a view, and waits until it has replaced the previous one and has loaded or failed.</summary>
    internal async Task LoadAsync(string view)
    {
        await GoAsync(view);
        await Assertions.Expect(Page.Locator("[aria-current]")).ToHaveAttributeAsync("href", $"#/{view.Split('?', '/')[0]}");
        await Assertions.Expect(Main).Not.ToContainTextAsync("Loading…");
    }

    internal Task ScrollToEndAsync() => Page.EvaluateAsync("scrollTo(0, document.documentElement.scrollHeight)");

    /// <summary>Waits until the view has this text somewhere.</summary>
    internal Task SeeAsync(string text) => See(Main.GetByText(text).First);

    internal static Task See(ILocator what) => Assertions.Expect(what).ToBeVisibleAsync();

    internal Task PressAsync(string button) => Main.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();

    /// <summary>Presses a button of a dialog, or of the drawer that shows a message.</summary>
    internal Task PressInDialogAsync(string button) => Dialog.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();

    /// <summary>Waits until the confirmation dialog has read its state, and shows its fields.</summary>
    internal Task SeeFormAsync() => See(Dialog.GetByLabel("Reason"));

    /// <summary>Waits until the dialog reports that it changed nothing, and shows this text as part of the current state.</summary>
    internal async Task SeeConflictAsync(string current)
    {
        ILocator result = Dialog.GetByRole(AriaRole.Alert);
        await See(result.GetByText("Not applied"));
        await See(result.GetByText(current).First);
    }

    /// <summary>Waits until the confirmation dialog has closed, which it does once the change has been applied.</summary>
    internal Task AppliedAsync() => Page.Locator("dialog.change").WaitForAsync(new() { State = WaitForSelectorState.Detached });

    /// <summary>Fills in the fields of the open dialog and confirms it.</summary>
    internal async Task ConfirmAsync(string button, params (string Label, string Value)[] fields)
    {
        foreach ((string label, string value) in fields)
        {
            await Dialog.GetByLabel(label).FillAsync(value);
        }

        await PressInDialogAsync(button);
    }

    public async ValueTask DisposeAsync()
    {
        await context.DisposeAsync();
        Assert.Empty(_errors);
    }

    private void Note(bool isError, string text)
    {
        if (isError)
        {
            _errors.Enqueue(text);
        }
    }
}
