using System.Text.Json.Nodes;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>
/// Loads every view and checks its layout and accessibility. With <c>LOCKSERVICE_SCREENSHOTS=1</c> it also updates the screenshots that
/// <c>docs/operations/console.md</c> uses.
/// </summary>
/// <remarks>
/// To retake the screenshots, install the Debian packages <c>chromium</c> and <c>libfaketime</c>, and run:
/// <code>
/// LOCKSERVICE_SCREENSHOTS=1 dotnet test --project tests/integration/LockService.Integration.Tests \
///   --filter 'Category=Integration&amp;FullyQualifiedName~ViewTests.Every_view_loads'
/// </code>
/// </remarks>
public sealed class ViewTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    /// <summary>The views, each with a text that appears once it has loaded.</summary>
    private static readonly (string Name, string View, string Text)[] s_views =
    [
        ("overview", "", "5xx errors"),
        ("locks", "locks?prefix=stock", "stock:warehouse-05"),
        ("lock", "locks/orders:export", "report-2"),
        ("waits", "waits", "report-2"),
        ("semaphore", "semaphores/gpu", "training-7"),
        ("election", "elections/scheduler", "node-3"),
        ("group", "groups/workers", "worker-3"),
        ("queue", "queues/emails", "@example.com"),
        ("message", "queues/emails", "customer-9@"),
        ("config", "config/shop.prices", "winter sale"),
        ("owners", "owners?text=checkout", "State as of"),
        ("conflict", "locks/search:reindex", "indexer-1"),
    ];

    /// <summary>Dark mode changes only the colors, so it needs only the contrast rule.</summary>
    private static readonly AxeRunOptions s_colours = new()
    {
        RunOnly = new RunOnlyOptions { Type = "rule", Values = ["color-contrast"] },
    };

    /// <summary>An accessibility audit takes seconds per view, so <see cref="AccessibilityAuditTests"/> audits the rest.</summary>
    [Fact]
    public Task Every_view_loads_without_ZooKeeper_writes_and_the_first_three_are_accessible_light_and_dark_and_fit_on_a_phone() =>
        CheckAsync(audited: 3);

    [Fact]
    public async Task Bidirectional_override_in_an_owner_is_escaped()
    {
        JsonNode? lease = await fixture.Ada.PostAsync("locks/zz-reversed/acquire", new { owner = "a\u202Eb", ttlMs = 600_000 });

        await using ConsoleWindow window = await fixture.OpenAsync("locks?prefix=zz-reversed", fixture.Ada);

        await window.SeeAsync(@"a\u202Eb");
        await fixture.Ada.PostAsync("locks/zz-reversed/release", new { leaseId = (string)lease!["leaseId"]! });
    }

    [Fact]
    public async Task Lock_in_its_lock_delay_is_listed_with_its_whole_remaining_time()
    {
        await fixture.Ada.PostAsync("locks/zz-delayed/acquire", new { ttlMs = 600_000, lockDelayMs = 600_000 });
        await fixture.Ada.DeleteAsync("locks/zz-delayed?force=true");

        await using ConsoleWindow window = await fixture.OpenAsync("locks?prefix=zz-delayed", fixture.Ada, Screen(1366));

        await ConsoleWindow.See(window.Main.GetByText("lock delay", new() { Exact = true }));
        Assert.Empty(await FindClippedAsync(window, ".row > span"));
        await window.GoAsync("locks/zz-delayed");
        await window.SeeAsync("unavailable for");
    }

    [Theory]
    [InlineData(1366)]
    [InlineData(360)]
    public async Task Number_of_shared_holders_is_visible_although_their_names_are_long(int width)
    {
        foreach (int reader in Enumerable.Range(1, 3))
        {
            var request = new
            {
                owner = $"catalogue-{Guid.NewGuid()}:{reader}",
                mode = "shared",
                ttlMs = 600_000,
            };
            await fixture.Ada.PostAsync($"locks/zz-shared-{width}/acquire", request);
        }

        await using ConsoleWindow window = await fixture.OpenAsync($"locks?prefix=zz-shared-{width}", fixture.Ada, Screen(width));

        await Assertions
            .Expect(window.Main.GetByText("3 shared").Filter(new() { Visible = true }))
            .ToBeInViewportAsync(new() { Ratio = 0.99f });
    }

    [Fact]
    public async Task Phone_lists_show_the_main_figure_and_the_end_of_a_long_name()
    {
        string name = $"zz-tenant:{Guid.NewGuid()}:order:{Guid.NewGuid()}:payment";
        await fixture.Ada.PostAsync($"counters/{name}/increment", new { by = 1234 });
        await fixture.Ada.PostAsync($"queues/{name}/enqueue", new { body = 1 });
        await fixture.Ada.PostAsync($"semaphores/{name}/acquire", new { limit = 5, ttlMs = 600_000 });
        await fixture.Ada.PostAsync($"elections/{name}/campaign", new { candidate = "node-1", ttlMs = 600_000 });
        await using ConsoleWindow window = await fixture.OpenAsync("counters", fixture.Ada, Screen(360));

        (string Kind, string Figure)[] lists =
        [
            ("counters", "1,234"),
            ("queues", "1 ready"),
            ("semaphores", "1 of 5"),
            ("elections", "node-1"),
        ];
        foreach ((string kind, string figure) in lists)
        {
            await window.GoAsync($"{kind}?prefix=zz-tenant");
            await ConsoleWindow.See(window.Main.GetByText(figure).Filter(new() { Visible = true }));
            await Assertions.Expect(window.Main.Locator(".name .tail")).ToBeInViewportAsync(new() { Ratio = 0.99f });

            await window.Main.Locator(".name").ClickAsync();
            await window.SeeAsync("State");
            await Assertions.Expect(window.Main.Locator("h1 .tail")).ToBeInViewportAsync(new() { Ratio = 0.99f });
            Assert.InRange((await window.Main.Locator("h1").BoundingBoxAsync())!.Height, 1, 40);
        }
    }

    /// <param name="audited">How many views get the accessibility audit. Every view is loaded and checked for its width.</param>
    internal async Task CheckAsync(int audited)
    {
        await using var data = new SampleData(fixture.Ada, fixture.Clock);
        await data.BeginAsync();
        // Two views are enough to cover all colors and layouts.
        (string, string, string)[] others = ScreenshotClock.IsOn ? s_views[..4] : s_views[1..3];
        IReadOnlyList<string> reads = await VisitAsync(
            data,
            "",
            s_views,
            new()
            {
                ViewportSize = new() { Width = 1280, Height = 800 },
            },
            new AxeRunOptions(),
            audited
        );
        await VisitAsync(
            data,
            "-dark",
            others,
            new()
            {
                ViewportSize = new() { Width = 1280, Height = 800 },
                ColorScheme = ColorScheme.Dark,
            },
            s_colours
        );
        await VisitAsync(
            data,
            "-phone",
            others,
            new()
            {
                ViewportSize = new() { Width = 360, Height = 740 },
                HasTouch = true,
            },
            rules: null
        );
        await CheckDeadlockAsync();
        await CheckNoWritesAsync(reads);
    }

    private static BrowserNewContextOptions Screen(int width) =>
        new()
        {
            ViewportSize = new() { Width = width, Height = 740 },
        };

    /// <summary>Returns the text of the elements whose content is wider than they are.</summary>
    private static Task<string[]> FindClippedAsync(ConsoleWindow window, string selector) =>
        window
            .Main.Locator(selector)
            .EvaluateAllAsync<string[]>(
                "all => all.filter(element => element.scrollWidth > element.clientWidth).map(element => element.textContent)"
            );

    /// <summary>Repeats each read, and checks that ZooKeeper commits no transaction for it.</summary>
    private async Task CheckNoWritesAsync(IReadOnlyList<string> reads)
    {
        Assert.Contains(reads, path => path.StartsWith("locks/orders", StringComparison.Ordinal));
        Assert.NotEqual(0, await CountTransactionsAsync("locks/orders:export"));
        foreach (string path in reads)
        {
            // Background work, such as the shared clock, writes too. But a read that writes would never get a count of 0.
            await Eventually.TrueAsync($"GET {path} causes no transaction", async () => await CountTransactionsAsync(path) == 0);
        }
    }

    /// <summary>Fencing tokens are zxids, so two grants reveal how many transactions were committed between them.</summary>
    private async Task<long> CountTransactionsAsync(string path)
    {
        JsonNode before = (await fixture.Ada.PostAsync("locks/zz-zxid/acquire", new { }))!;
        await fixture.Ada.GetAsync(path);
        await fixture.Ada.PostAsync("locks/zz-zxid/release", new { leaseId = (string)before["leaseId"]! });
        JsonNode after = (await fixture.Ada.PostAsync("locks/zz-zxid/acquire", new { }))!;
        await fixture.Ada.PostAsync("locks/zz-zxid/release", new { leaseId = (string)after["leaseId"]! });

        // The release and the second grant are two transactions.
        return (long)after["fencingToken"]! - (long)before["fencingToken"]! - 2;
    }

    /// <summary>The sample data has a cycle between the locks <c>stock:reserve</c> and <c>payments:batch</c>.</summary>
    private async Task CheckDeadlockAsync()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("waits", fixture.Ada, Screen(360));
        await window.SeeAsync("report-2");
        Assert.Empty(await FindClippedAsync(window, ".graph"));
        await window.SeeAsync("Possible deadlock between 2 owners");

        foreach (string view in (string[])["locks?prefix=stock", "locks/stock:reserve"])
        {
            await window.GoAsync(view);
            await Assertions.Expect(window.Main.Locator(".chip.bad:visible")).ToHaveTextAsync(["possible deadlock"]);
        }
    }

    /// <returns>The distinct API paths that the console has read.</returns>
    private async Task<IReadOnlyList<string>> VisitAsync(
        SampleData data,
        string suffix,
        IEnumerable<(string Name, string View, string Text)> views,
        BrowserNewContextOptions options,
        AxeRunOptions? rules,
        int audited = int.MaxValue
    )
    {
        options.DeviceScaleFactor = ScreenshotClock.IsOn ? 1.5f : 1;
        await using ConsoleWindow window = await fixture.OpenAsync("", fixture.Ada, options);
        foreach ((int index, (string name, string view, string text)) in views.Index())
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
                await data.AddWaiterAsync();
                await window.SeeAsync("queued");
            }

            if (name == "config")
            {
                await window.PressAsync("Changes");
                await window.SeeAsync("\"winter-10\"");
            }

            if (name == "conflict")
            {
                await window.PressAsync("Force-release…");
                await window.SeeFormAsync();
                await data.HandOverAsync();
                await window.ConfirmAsync("Force-release lock", ("Reason", "no progress for ten minutes"));
                await window.SeeConflictAsync("indexer-2");
            }

            AxeResult? found = rules is null || index >= audited ? null : await window.Page.RunAxe(rules);
            Assert.Empty(
                found
                    ?.Violations.Where(violation => violation.Impact is "serious" or "critical")
                    .Select(violation => $"{name}{suffix}: {violation.Help}: {violation.Nodes[0].Html}")
                    ?? []
            );
            Assert.True(
                await window.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"),
                $"{name}{suffix} is wider than the window"
            );
            if (name == "overview" && ScreenshotClock.IsOn)
            {
                await Eventually.TrueAsync(
                    "the chart shows some traffic",
                    async () =>
                    {
                        await fixture.Ada.PostAsync("counters/visitors/increment", new { });
                        return await window.Main.Locator(".spark span").CountAsync() >= 20;
                    },
                    TimeSpan.FromMinutes(3)
                );
            }

            string screenshot = $"console/{name}{suffix}.png";
            if (
                ScreenshotClock.IsOn
                && File.ReadAllText(Repository.File("docs/operations/console.md")).Contains(screenshot, StringComparison.Ordinal)
            )
            {
                await window.Page.ScreenshotAsync(new() { Path = Repository.File($"docs/operations/{screenshot}") });
            }
        }

        return [.. window.Reads.Distinct()];
    }
}

/// <summary>Has a service of its own, because the sample data can be created only once.</summary>
[Trait("Category", "Long")]
public sealed class AccessibilityAuditTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    [Fact]
    public Task Every_view_is_accessible() => new ViewTests(fixture).CheckAsync(audited: int.MaxValue);
}
