using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Console.Tests;

/// <summary>
/// Every view can be used by everybody: nothing that the automatic checks call serious. With <c>LOCKSERVICE_PICTURES=1</c> it also makes the pictures of <c>docs/console</c> anew.
/// </summary>
[Collection(SharedConsole.Name)]
public sealed class ViewTests(ConsoleFixture fixture)
{
    /// <summary>The views, each with what is there once it has loaded.</summary>
    private static readonly (string Name, string View, string Text)[] s_views =
    [
        ("overview", "", "Mean time"),
        ("locks", "locks?prefix=stock", "stock:warehouse-05"),
        ("lock", "locks/orders:export", "report-2"),
        ("waits", "waits", "report-2"),
        ("semaphore", "semaphores/gpu", "training-7"),
        ("election", "elections/scheduler", "node-3"),
        ("group", "groups/workers", "worker-3"),
        ("queue", "queues/mails", "customer-"),
        ("message", "queues/mails", "customer-9@"),
        ("config", "config/shop.prices", "winter sale"),
        ("barriers", "barriers", "shard-2"),
        ("barrier", "barriers/nightly-run", "1 participant missing"),
        ("fences", "fences", "invoices.pdf"),
        ("fence", "fences/invoices.pdf", "Lower tokens"),
        ("audit", "audit", "orders.today"),
        ("owners", "owners?text=checkout", "payments:batch"),
        ("schedules", "schedules", "nightly-report"),
        ("schedule", "schedules/nightly-report", "sales"),
    ];

    /// <summary>In the dark only colours differ, and on a phone only places.</summary>
    private static readonly AxeRunOptions s_colours = new()
    {
        RunOnly = new RunOnlyOptions { Type = "rule", Values = ["color-contrast"] },
    };

    [Fact]
    public async Task Every_view_is_accessible_light_and_dark_and_fits_on_a_phone()
    {
        await using var world = new World(fixture.Ada, fixture.Clock);
        await world.BeginAsync();
        // Two of them have all colours and all kinds of places.
        (string, string, string)[] others = PicturedClock.IsOn ? s_views[..4] : s_views[1..3];
        await LookAsync(
            world,
            "",
            s_views,
            new()
            {
                ViewportSize = new() { Width = 1280, Height = 800 },
            },
            new AxeRunOptions()
        );
        await LookAsync(
            world,
            "-dark",
            others,
            new()
            {
                ViewportSize = new() { Width = 1280, Height = 800 },
                ColorScheme = ColorScheme.Dark,
            },
            s_colours
        );
        await LookAsync(
            world,
            "-phone",
            others,
            new()
            {
                ViewportSize = new() { Width = 360, Height = 740 },
                HasTouch = true,
            },
            rules: null
        );
    }

    private async Task LookAsync(
        World world,
        string ending,
        IEnumerable<(string Name, string View, string Text)> views,
        BrowserNewContextOptions options,
        AxeRunOptions? rules
    )
    {
        options.DeviceScaleFactor = PicturedClock.IsOn ? 1.5f : 1;
        await using ConsoleWindow window = await fixture.OpenAsync("", fixture.Ada, options);
        foreach ((string name, string view, string text) in views)
        {
            await window.GoAsync(view);
            await window.SeeAsync(text);
            if (name == "message")
            {
                await window.PressAsync(text);
                await ConsoleWindow.See(window.Dialog.GetByText("No such user"));
            }

            if (name == "lock")
            {
                await window.SeeAsync("Live");
                await world.StirAsync();
                await window.SeeAsync("queued");
            }

            if (name == "config")
            {
                await window.PressAsync("Changes");
                await window.SeeAsync("\"winter-10\"");
            }

            AxeResult? found = rules is null ? null : await window.Page.RunAxe(rules);
            Assert.Empty(
                found
                    ?.Violations.Where(one => one.Impact is "serious" or "critical")
                    .Select(one => $"{name}{ending}: {one.Help}: {one.Nodes[0].Html}")
                    ?? []
            );
            Assert.True(
                await window.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"),
                $"{name}{ending} is wider than the window"
            );
            if (PicturedClock.IsOn)
            {
                await window.Page.ScreenshotAsync(new() { Path = Repository.File($"docs/console/{name}{ending}.png") });
            }
        }
    }
}
