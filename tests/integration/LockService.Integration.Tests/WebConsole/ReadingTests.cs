using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>
/// Old, partial or denied data never looks current, complete or empty (<c>reading.js</c>). The tests have a service of their own, because
/// the overview shows only the longest waits.
/// </summary>
public sealed class ReadingTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    private readonly string _name = $"zz-reading-{Guid.NewGuid():n}";

    [Fact]
    public async Task Every_view_that_may_not_be_read_says_so_and_claims_nothing()
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.CreateAllAsync();
        await using ConsoleWindow window = await fixture.OpenAsync("waits", fixture.Dan);

        foreach (string view in scene.Views)
        {
            await window.LoadAsync(view);

            await Assertions.Expect(window.Main).ToContainTextAsync(new Regex("You lack the permission|not permitted"));
            Assert.DoesNotMatch(@"(?m)^(No |0$)|does not exist|has no lock|is healthy", await window.Main.InnerTextAsync());
        }
    }

    [Theory]
    [InlineData(500)]
    [InlineData(429)]
    public async Task Every_view_whose_reads_begin_to_fail_says_how_old_its_data_is(int status)
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.CreateAllAsync();
        await using ConsoleWindow window = await fixture.OpenAsync("waits", fixture.Ada);
        await window.UseFakeClockAsync();

        foreach (string view in scene.Views)
        {
            await window.LoadAsync(view);
            await window.Page.RouteAsync("**/v1/**", route => route.FulfillAsync(new() { Status = status }));
            await window.Page.Clock.FastForwardAsync("00:40");

            await window.SeeAsync("State as of");
            await Assertions.Expect(window.Main).Not.ToContainTextAsync("is healthy");
            await window.Page.UnrouteAllAsync();
        }
    }

    [Fact]
    public async Task Error_that_comes_and_goes_leaves_the_focus_on_its_row()
    {
        await fixture.Ada.PutAsync($"counters/{_name}", new { value = 1 });
        await using ConsoleWindow window = await fixture.OpenAsync($"counters?prefix={_name}", fixture.Ada);
        ILocator name = window.Main.Locator(".name");
        await name.FocusAsync();

        await window.Page.RouteAsync("**/v1/counters?*", route => route.FulfillAsync(new() { Status = 500 }));
        await window.SeeAsync("returned 500");
        await window.Page.UnrouteAllAsync();

        await Assertions.Expect(window.Main).Not.ToContainTextAsync("returned 500");
        await Assertions.Expect(name).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Open_message_follows_its_changes()
    {
        await using var scene = new Scene(fixture.Ada, _name);
        await scene.EnqueueAsync("a parcel");
        await using ConsoleWindow window = await fixture.OpenAsync($"queues/{_name}", fixture.Ada);
        await window.PressAsync("a parcel");
        await Assertions.Expect(window.Dialog).ToContainTextAsync("Not delivered yet");

        await scene.DequeueAsync("latecomer");

        await Assertions.Expect(window.Dialog).ToContainTextAsync("latecomer");
    }

    [Fact]
    public async Task User_who_may_read_only_some_names_sees_that_lists_are_partial()
    {
        await using ConsoleWindow restricted = await fixture.OpenAsync("locks", fixture.Eve);
        await using ConsoleWindow unrestricted = await fixture.OpenAsync("locks", fixture.Bob);

        await ConsoleWindow.See(restricted.Page.GetByText("You may read only some names"));
        await ConsoleWindow.See(unrestricted.Page.GetByText("Signed in as bob"));
        await Assertions.Expect(unrestricted.Page.GetByText("You may read only some names")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task Waiter_behind_a_lock_delay_is_shown_by_the_overview_and_by_waits()
    {
        await using var scene = new Scene(fixture.Ada, "delayed");
        long token = (long)(await scene.PostAsync("locks", "acquire", new { lockDelayMs = 600_000 }))!["fencingToken"]!;
        await fixture.Ada.DeleteAsync($"locks/delayed?fencingToken={token}");
        await scene.WaitAsync("locks", "patient");

        await using ConsoleWindow window = await fixture.OpenAsync("", fixture.Ada);

        await window.SeeAsync("In its lock delay");
        await window.LoadAsync("waits");
        await Assertions.Expect(window.Main.Locator(".waiter")).ToContainTextAsync(new Regex("patient has waited.*lock delay"));
    }

    [Fact]
    public async Task Owners_and_waits_say_what_they_do_not_cover()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("owners?owner=loader", fixture.Ada);

        await window.SeeAsync("“once” values are not covered");
        await window.GoAsync("waits");
        await window.SeeAsync("misses a deadlock through a semaphore");
        await window.SeeAsync("two shared holders");
    }
}
