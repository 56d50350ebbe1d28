using System.Text.Json;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>A view (<c>page.js</c>) must free its connections when it closes, and must not collect listeners while it is open.</summary>
[Collection(SharedConsole.Name)]
public sealed class CleanupTests(ConsoleFixture fixture)
{
    /// <summary>Keeps the signal of the latest view in the global variable <c>viewSignal</c>.</summary>
    private const string ExposeSignal = """
        async () => {
          const { Page } = await import('/console/page.js');
          const open = Page.prototype.open;
          Page.prototype.open = function (render) {
            if (this.root.id === 'main') window.viewSignal = this.signal;
            open.call(this, render);
          };
        }
        """;

    [Fact]
    public async Task Leaving_the_overview_aborts_its_request_for_metrics()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("counters", fixture.Ada);
        await window.Page.RouteAsync("**/metrics", _ => { });
        IRequest request = await window.Page.RunAndWaitForRequestAsync(() => window.GoAsync(""), "**/metrics");

        await window.GoAsync("counters");

        await Eventually.TrueAsync("the request is aborted", () => request.Failure is not null);
    }

    [Fact]
    public async Task Leaving_a_queue_closes_its_open_message()
    {
        await fixture.Ada.PostAsync("queues/zz-left/enqueue", new { body = "a parcel" });
        await using ConsoleWindow window = await fixture.OpenAsync("queues/zz-left", fixture.Ada);
        await window.PressAsync("a parcel");
        await ConsoleWindow.See(window.Dialog);

        await window.GoAsync("counters");

        await window.Dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task Requests_and_closed_messages_leave_no_listener_on_the_view()
    {
        await fixture.Ada.PostAsync("queues/zz-listeners/enqueue", new { body = "a letter" });
        await using ConsoleWindow window = await OpenWithFakeClockAsync("queues/zz-listeners");

        await window.PressAsync("a letter");
        await window.Dialog.GetByRole(AriaRole.Button, new() { Name = "Close" }).ClickAsync();

        await AssertNoListenerRemainsAsync(window);
    }

    [Fact]
    public async Task Closed_event_stream_leaves_no_listener_on_the_view()
    {
        await using ConsoleWindow window = await OpenWithFakeClockAsync("locks/zz-listeners");

        await window.SeeAsync("Live");

        await AssertNoListenerRemainsAsync(window);
    }

    /// <summary>Hides the tab, which stops the polls and closes the stream, and then lets every timeout pass.</summary>
    private static async Task AssertNoListenerRemainsAsync(ConsoleWindow window)
    {
        await window.HideTabAsync();
        ICDPSession devTools = await window.Page.Context.NewCDPSessionAsync(window.Page);
        await Eventually.TrueAsync("the view's signal has no listener", async () =>
        {
            await window.Page.Clock.FastForwardAsync("01:00");
            JsonElement? response = await devTools.SendAsync(
                "Runtime.evaluate",
                new() { ["expression"] = "getEventListeners(viewSignal).abort?.length ?? 0", ["includeCommandLineAPI"] = true }
            );
            return response!.Value.GetProperty("result").GetProperty("value").GetInt32() == 0;
        });
    }

    private async Task<ConsoleWindow> OpenWithFakeClockAsync(string view)
    {
        ConsoleWindow window = await fixture.OpenAsync("counters", fixture.Ada);
        await window.UseFakeClockAsync();
        await window.Page.EvaluateAsync(ExposeSignal);
        await window.GoAsync(view);
        return window;
    }
}
