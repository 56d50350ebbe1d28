using System.Text.Json.Nodes;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>
/// The views that read whole lists: folders, sorted lists and owners. They have a service of their own, because the console repeats a
/// scan less often in a large store.
/// </summary>
public sealed class ScanTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    private const int Hour = 3_600_000;

    private Operator Ada => fixture.Ada;

    [Fact]
    public async Task All_60_folders_of_queues_are_shown_and_a_deleted_one_disappears()
    {
        await Task.WhenAll(Enumerable.Range(1, 60).Select(number => Ada.PutAsync($"queues/shop%2F{number:00}%2Fmail", new { })));
        await using ConsoleWindow window = await OpenWithFakeClockAsync("queues?prefix=shop/&level=one");

        await window.SeeAsync("60 folders");
        await Ada.DeleteAsync("queues/shop%2F07%2Fmail");

        await SkipPauseAsync(window);
        await window.SeeAsync("59 folders");
    }

    [Fact]
    public async Task Folder_behind_a_full_page_of_names_is_reached_by_scrolling()
    {
        await Task.WhenAll(Enumerable.Range(1, 200).Select(number => Ada.PutAsync($"counters/flat-{number}", new { value = 1 })));
        await Ada.PutAsync("counters/flat-z%2Fdeep", new { value = 1 });
        await using ConsoleWindow window = await fixture.OpenAsync("counters?prefix=flat-&level=one", Ada);
        await window.SeeAsync("200+");

        await window.ScrollToEndAsync();

        await window.SeeAsync("flat-z/");
    }

    [Fact]
    public async Task Rows_that_were_out_of_view_are_read_again_when_they_come_into_view_and_the_total_says_its_age()
    {
        await Task.WhenAll(Enumerable.Range(100, 150).Select(number => Ada.PutAsync($"counters/far-{number}", new { value = 1 })));
        await using ConsoleWindow window = await OpenWithFakeClockAsync("counters?prefix=far-");
        await window.SeeAsync("far-100");
        await Ada.PutAsync("counters/far-249", new { value = 777 });

        await window.Page.Clock.FastForwardAsync("01:00");

        await window.SeeAsync("150 as of");
        await window.ScrollToEndAsync();
        await window.SeeAsync("777");
    }

    [Fact]
    public async Task One_press_of_End_scrolls_to_the_last_row()
    {
        await Task.WhenAll(Enumerable.Range(100, 150).Select(number => Ada.PutAsync($"counters/end-{number}", new { value = 1 })));
        await using ConsoleWindow window = await fixture.OpenAsync("counters?prefix=end-", Ada);
        await window.SeeAsync("end-100");
        // Chromium can drop the key until it has painted the rows, which a user sees before pressing it. A screenshot waits for that paint.
        await window.Page.ScreenshotAsync();

        await window.Page.Keyboard.PressAsync("End");

        await Assertions.Expect(window.Main.GetByText("end-249")).ToBeInViewportAsync();
    }

    [Fact]
    public async Task Second_search_for_the_same_owner_reads_again()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("waits", Ada);
        // After a denial the view does not poll, so only the button can cause another read.
        await window.Page.RouteAsync("**/v1/groups?*", route => route.FulfillAsync(new() { Status = 403 }));
        await window.GoAsync("owners?text=latecomer");
        await window.SeeAsync("Nothing was found");
        await Ada.PostAsync("locks/second-search/acquire", new { owner = "latecomer", ttlMs = Hour });

        await window.PressAsync("Search");

        await window.SeeAsync("second-search");
    }

    [Fact]
    public async Task Rows_of_the_previous_search_that_do_not_match_the_new_one_are_hidden_while_it_is_read()
    {
        await Ada.PutAsync("counters/typed-apple", new { value = 1 });
        await Ada.PutAsync("counters/typed-pear", new { value = 1 });
        await using ConsoleWindow window = await fixture.OpenAsync("counters?prefix=typed-", Ada);
        await window.SeeAsync("typed-apple");
        await window.Page.RouteAsync("**/v1/counters?*", route => route.FulfillAsync(new() { Status = 429 }));

        await window.Main.GetByLabel("Name prefix").FillAsync("typed-p");

        await Assertions.Expect(window.Main.Locator(".row .name")).ToHaveTextAsync(["typed-pear"]);
    }

    [Fact]
    public async Task Resource_whose_data_is_unreadable_is_named_in_its_list()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("waits", Ada);
        await window.Page.RouteAsync("**/v1/counters?*", route =>
            route.FulfillAsync(
                new()
                {
                    ContentType = "application/json",
                    Body = """{"items":[],"next":null,"unreadable":[{"name":"torn","error":"Not JSON."}]}""",
                }
            )
        );

        await window.GoAsync("counters");

        await window.SeeAsync("torn");
    }

    [Fact]
    public async Task Sorted_list_follows_changes_and_says_when_it_was_read()
    {
        await Ada.PutAsync("counters/moving-a", new { value = 1 });
        await Ada.PutAsync("counters/moving-b", new { value = 2 });
        await using ConsoleWindow window = await OpenWithFakeClockAsync("counters?prefix=moving&order=Highest+value");
        ILocator names = window.Main.Locator(".row .name");
        await Assertions.Expect(names).ToHaveTextAsync(["moving-b", "moving-a"]);

        await Ada.PutAsync("counters/moving-a", new { value = 3 });

        await SkipPauseAsync(window);
        await Assertions.Expect(names).ToHaveTextAsync(["moving-a", "moving-b"]);
        await window.SeeAsync("State as of");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sort_that_was_interrupted_by_leaving_or_by_an_error_is_done_again(bool isLeft)
    {
        await Ada.PutAsync("counters/halted-a", new { value = 1 });
        await Ada.PutAsync("counters/halted-b", new { value = 2 });
        await using ConsoleWindow window = await OpenWithFakeClockAsync("counters?prefix=halted");
        ILocator names = window.Main.Locator(".row .name");
        await Assertions.Expect(names).ToHaveTextAsync(["halted-a", "halted-b"]);
        var intercepted = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await window.Page.RouteAsync("**/v1/counters?*limit=1000*", intercepted.SetResult, new() { Times = 1 });
        await window.Main.GetByLabel("Sort order").SelectOptionAsync("Highest value");
        IRoute sort = await Eventually.CompletesAsync("the sort has started", intercepted.Task, TimeSpan.FromSeconds(90));

        if (isLeft)
        {
            await window.GoAsync("waits");
            await window.SeeAsync("Wait-for graph");
            await window.Page.GoBackAsync();
        }
        else
        {
            await sort.FulfillAsync(new() { Status = 500 });
            await SkipPauseAsync(window);
        }

        await Assertions.Expect(names).ToHaveTextAsync(["halted-b", "halted-a"]);
    }

    [Fact]
    public async Task Selecting_an_owner_leaves_out_owners_with_a_longer_name_and_follows_changes()
    {
        JsonNode? lease = await Ada.PostAsync("locks/first/acquire", new { owner = "worker-1", ttlMs = Hour });
        await Ada.PostAsync("locks/tenth/acquire", new { owner = "worker-10", ttlMs = Hour });
        await using ConsoleWindow window = await OpenWithFakeClockAsync("owners");
        await window.SeeAsync("State as of");

        await window.Main.GetByRole(AriaRole.Link, new() { Name = "worker-1", Exact = true }).ClickAsync();
        await Assertions.Expect(window.Main.Locator(".log .name")).ToHaveTextAsync(["first"]);
        await window.SeeAsync("State as of");
        await Ada.PostAsync("locks/first/release", new { leaseId = (string)lease!["leaseId"]! });

        await SkipPauseAsync(window);
        await window.SeeAsync("has no lock");
    }

    [Fact]
    public async Task Owner_is_listed_once_for_each_wait_and_for_the_messages_that_it_holds()
    {
        await Ada.PostAsync("semaphores/full/acquire", new { limit = 1, ttlMs = Hour });
        await Ada.PostAsync(
            "locks/shared/acquire",
            new
            {
                owner = "reader-1",
                mode = "shared",
                ttlMs = Hour,
            }
        );
        await Ada.PostAsync(
            "locks/shared/acquire",
            new
            {
                owner = "reader-2",
                mode = "shared",
                ttlMs = Hour,
            }
        );
        await Ada.PostAsync("locks/delayed/acquire", new { ttlMs = Hour, lockDelayMs = 600_000 });
        await Ada.DeleteAsync("locks/delayed?force=true");
        await Ada.PostAsync("queues/jobs/enqueue", new { body = 1 });
        await Ada.PostAsync(
            "queues/jobs/dequeue",
            new
            {
                owner = "patient",
                leaseMs = 600_000,
                waitMs = 60_000,
            }
        );
        using var end = new CancellationTokenSource();
        List<Task> waits = [];
        foreach (string path in (string[])["semaphores/full", "locks/shared", "locks/delayed"])
        {
            waits.Add(Ada.PostAsync($"{path}/acquire", new { owner = "patient", waitMs = 600_000 }, end.Token));
            await Eventually.TrueAsync($"{path} has a waiter", async () => (int)(await Ada.GetAsync(path))!["queueLength"]! == 1);
        }

        await using ConsoleWindow window = await fixture.OpenAsync("owners?text=patient", Ada);

        await Assertions.Expect(window.Main.Locator(".log .name")).ToHaveTextAsync(["delayed", "shared", "full", "jobs"]);
        await end.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Owners_shows_the_other_kinds_and_names_the_kind_that_the_user_may_not_read()
    {
        await Ada.PostAsync("elections/open/campaign", new { candidate = "visible", ttlMs = Hour });
        await using ConsoleWindow window = await fixture.OpenAsync("counters", Ada);
        await window.Page.RouteAsync("**/v1/locks?*", route => route.FulfillAsync(new() { Status = 403 }));

        await window.GoAsync("owners?text=visible");

        await Assertions.Expect(window.Main.Locator(".log .name")).ToHaveTextAsync(["open"]);
        await window.SeeAsync("not permitted to read locks");
    }

    /// <summary>Saves the test from waiting for the console's next poll.</summary>
    private static Task SkipPauseAsync(ConsoleWindow window) => window.Page.Clock.FastForwardAsync("00:10");

    private async Task<ConsoleWindow> OpenWithFakeClockAsync(string view)
    {
        ConsoleWindow window = await fixture.OpenAsync("waits", Ada);
        await window.UseFakeClockAsync();
        await window.GoAsync(view);
        return window;
    }
}
