using System.Text.Json.Nodes;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Console.Tests;

/// <summary>What operators come for.</summary>
[Collection(SharedConsole.Name)]
public sealed class OperationTests(ConsoleFixture fixture)
{
    /// <summary>A name that becomes an image with a script if it is ever read as HTML.</summary>
    private const string Nasty = """<img src=x onerror="document.title='taken'">""";

    [Fact]
    public async Task A_stuck_lock_is_found_among_10000_and_goes_to_the_next_one_when_it_is_broken()
    {
        await HoldAsync(10_000);
        await fixture.Ada.PostAsync(
            "locks/many:stuck/acquire",
            new
            {
                owner = Nasty,
                ttlMs = 3_600_000,
                metadata = new { host = Nasty },
            }
        );
        Task<JsonNode?> next = WaitAsync("next");
        await using ConsoleWindow window = await fixture.OpenAsync("locks?prefix=many:", fixture.Ada);
        await window.SeeAsync("200+");
        Assert.InRange(await window.Page.Locator(".row").CountAsync(), 10, 150);

        await window.Main.GetByLabel("Order").SelectOptionAsync("most waiting");
        ILocator first = window.Page.Locator(".row").First;
        await Assertions.Expect(first).ToContainTextAsync("1 waits", new() { Timeout = 90_000 });
        await window.Main.GetByLabel("Beginning of the name").PressAsync("ArrowDown");
        await window.Page.Keyboard.PressAsync("Enter");

        await ConsoleWindow.See(window.Page.Locator(".holder", new() { HasText = Nasty }));
        await ConsoleWindow.See(window.Page.Locator(".waiter", new() { HasText = "next" }));
        await window.SeeAsync("Live");
        Task<JsonNode?> last = WaitAsync("last");
        await ConsoleWindow.See(window.Page.Locator(".waiter", new() { HasText = "last" }));
        await window.PressAsync("Force-release…");
        await window.ConfirmAsync("Force-release lock", ("Reason", "stuck since the morning"));

        Assert.NotNull(await Eventually.CompletesAsync("the next one has the lock", next, TimeSpan.FromSeconds(90)));
        await ConsoleWindow.See(window.Page.Locator(".holder", new() { HasText = "next" }));
        await ConsoleWindow.See(window.Page.Locator(".log li", new() { HasText = "broken" }));
        await ConsoleWindow.See(window.Page.Locator(".log li", new() { HasText = "stuck since the morning" }));
        Assert.Equal(0, await window.Page.Locator("main img").CountAsync());
        Assert.False(last.IsCompleted);
        await fixture.Ada.PostAsync("locks/many:stuck/release", new { leaseId = (string)(await next)!["leaseId"]! });
        await last;
    }

    [Fact]
    public async Task Dead_letters_are_put_back()
    {
        await fixture.Ada.PutAsync("queues/mails", new { maxDeliveries = 1 });
        await fixture.Ada.PostAsync("queues/mails/enqueue", new { body = new { invoice = 1017 } });
        JsonNode taken = (await fixture.Ada.PostAsync("queues/mails/dequeue", new { waitMs = 10_000 }))!;
        await fixture.Ada.PostAsync("queues/mails/nack", new { leaseIds = new[] { (string)taken["messages"]![0]!["leaseId"]! } });
        await using ConsoleWindow window = await fixture.OpenAsync("queues/mails", fixture.Ada);
        await window.SeeAsync("1 dead letter");
        await window.SeeAsync("""{"invoice":1017}""");

        await window.PressAsync("Redrive…");
        await window.ConfirmAsync("Put back", ("Reason", "the mail server is back"));

        await window.SeeAsync("1 ready");
        JsonNode queue = (await fixture.Ada.GetAsync("queues/mails"))!;
        Assert.Equal((1, 0), ((int)queue["ready"]!, (int)queue["deadLettered"]!));
    }

    [Fact]
    public async Task A_message_tells_why_it_failed_and_is_delivered_again()
    {
        await fixture.Ada.PutAsync("queues/letters", new { maxDeliveries = 1 });
        await fixture.Ada.PostAsync("queues/letters/enqueue", new { body = new { to = Nasty }, groupId = "order 7" });
        JsonNode taken = (await fixture.Ada.PostAsync("queues/letters/dequeue", new { waitMs = 10_000, owner = "mailer-2" }))!;
        await fixture.Ada.PostAsync(
            "queues/letters/nack",
            new { leaseIds = new[] { (string)taken["messages"]![0]!["leaseId"]! }, reason = Nasty }
        );
        await using ConsoleWindow window = await fixture.OpenAsync("queues/letters", fixture.Ada);

        await window.PressAsync("to");
        await ConsoleWindow.See(window.Dialog.GetByText("mailer-2"));
        await ConsoleWindow.See(window.Dialog.GetByText("order 7"));
        Assert.Equal(0, await window.Page.Locator("main img, dialog img").CountAsync());
        await window.Dialog.GetByRole(AriaRole.Button, new() { Name = "Deliver now…" }).ClickAsync();
        await window.Dialog.GetByLabel("Reason").FillAsync("the address was mended");
        await window.Dialog.GetByRole(AriaRole.Button, new() { Name = "Deliver message" }).ClickAsync();

        await ConsoleWindow.See(window.Dialog.GetByText("Ready", new() { Exact = true }));
        await window.Dialog.GetByRole(AriaRole.Button, new() { Name = "Close" }).ClickAsync();
        await window.SeeAsync("1 ready");
    }

    [Fact]
    public async Task A_queue_is_paused_and_emptied()
    {
        await fixture.Ada.PostAsync("queues/parcels/enqueue", new { messages = new[] { new { body = 1 }, new { body = 2 } } });
        await using ConsoleWindow window = await fixture.OpenAsync("queues/parcels", fixture.Ada);

        await window.PressAsync("Pause…");
        await window.ConfirmAsync("Pause queue", ("Reason", "the van broke down"));
        await ConsoleWindow.See(window.Main.GetByText("paused", new() { Exact = true }).First);
        Assert.Empty((await fixture.Ada.PostAsync("queues/parcels/dequeue", new { }))!["messages"]!.AsArray());
        await window.PressAsync("Remove all ready…");
        await window.ConfirmAsync("Remove messages", ("Reason", "sent by hand"));
        await window.SeeAsync("0 ready");
        await window.PressAsync("Settings…");
        await window.ConfirmAsync("Save", ("Reason", "fewer attempts"), ("Deliveries until a message is dead", "3"));
        await window.PressAsync("Resume…");
        await window.ConfirmAsync("Resume queue", ("Reason", "there is another van"));

        await Eventually.TrueAsync("it is resumed", async () => !(bool)(await fixture.Ada.GetAsync("queues/parcels"))!["paused"]!);
        Assert.Equal(
            """{"maxLength":100000,"maxDeliveries":3,"backoffMs":0,"maxBackoffMs":300000,"onDeadLetter":"continue","deduplicate":"window","deduplicationWindowMs":300000}""",
            (await fixture.Ada.GetAsync("queues/parcels"))!["settings"]!.ToJsonString()
        );
    }

    [Fact]
    public async Task Configuration_is_saved_only_over_what_the_editor_has_seen()
    {
        await fixture.Ada.PutAsync("config/app.shop", new { colour = "red" });
        await using ConsoleWindow window = await fixture.OpenAsync("config/app.shop", fixture.Ada);
        await window.PressAsync("Edit…");
        await fixture.Ada.PutAsync("config/app.shop", new { colour = "blue" });

        await window.ConfirmAsync("Save", ("Body", """{"colour":"green"}"""), ("Reason", "spring"));

        await ConsoleWindow.See(window.Dialog.GetByText("Somebody has changed it meanwhile"));
        await ConsoleWindow.See(window.Dialog.GetByText("""{"colour":"blue"}"""));
        Assert.Equal("blue", (string)(await fixture.Ada.GetAsync("config/app.shop"))!["colour"]!);
        await window.ConfirmAsync("Save");
        await window.SeeAsync("version 3");
        Assert.Equal("green", (string)(await fixture.Ada.GetAsync("config/app.shop"))!["colour"]!);
    }

    [Fact]
    public async Task A_key_is_made_its_versions_are_compared_and_an_earlier_one_is_restored()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("config", fixture.Ada);
        await window.PressAsync("New key…");
        await window.ConfirmAsync(
            "Create",
            ("Name", "app.colours"),
            ("Body", """{"shop":"red","blog":"grey"}"""),
            ("Reason", "first colours")
        );
        await window.SeeAsync("version 1");
        await fixture.Ada.PutAsync("config/app.colours", new { shop = "blue", blog = "grey" });
        await window.SeeAsync("version 2");

        await window.PressAsync("Changes");
        await ConsoleWindow.See(window.Main.Locator("del", new() { HasText = "\"shop\": \"red\"" }));
        await ConsoleWindow.See(window.Main.Locator("ins", new() { HasText = "\"shop\": \"blue\"" }));
        await window.PressAsync("Restore…");
        await ConsoleWindow.See(window.Dialog.Locator("ins", new() { HasText = "\"shop\": \"red\"" }));
        await window.ConfirmAsync("Restore version 1", ("Reason", "red sold more"));

        await window.SeeAsync("version 3");
        Assert.Equal("red", (string)(await fixture.Ada.GetAsync("config/app.colours"))!["shop"]!);
        await ConsoleWindow.See(window.Page.Locator(".log li", new() { HasText = "red sold more" }));
    }

    [Fact]
    public async Task A_leader_is_deposed_and_a_member_removed()
    {
        await fixture.Ada.PostAsync("elections/chief/campaign", new { candidate = "node-1", ttlMs = 3_600_000 });
        Task<JsonNode?> next = fixture.Ada.PostAsync(
            "elections/chief/campaign",
            new
            {
                candidate = "node-2",
                ttlMs = 3_600_000,
                waitMs = 600_000,
            }
        );
        await fixture.Ada.PostAsync("groups/crew/join", new { member = "worker-1", ttlMs = 3_600_000 });
        await fixture.Ada.PostAsync("groups/crew/join", new { member = "worker-2", ttlMs = 3_600_000 });
        await using ConsoleWindow window = await fixture.OpenAsync("elections/chief", fixture.Ada);
        await window.SeeAsync("Next:");

        await window.PressAsync("Depose…");
        await ConsoleWindow.See(window.Dialog.GetByText("node-2 leads next."));
        await window.ConfirmAsync("Depose leader", ("Reason", "it answers nobody"));
        Assert.Equal(
            "node-2",
            (string)(await Eventually.CompletesAsync("the next one leads", next, TimeSpan.FromSeconds(90)))!["candidate"]!
        );
        await ConsoleWindow.See(window.Page.Locator(".log li", new() { HasText = "it answers nobody" }));

        await window.GoAsync("groups/crew");
        await window.PressAsync("Remove a member…");
        await window.Dialog.GetByLabel("Member").SelectOptionAsync("worker-2");
        await window.ConfirmAsync("Remove member", ("Reason", "its disk is full"));
        await window.SeeAsync("1 member");
        Assert.Equal("worker-1", (string)Assert.Single((await fixture.Ada.GetAsync("groups/crew"))!["members"]!.AsArray())!["member"]!);
    }

    [Fact]
    public async Task A_barrier_is_opened_for_those_who_are_there()
    {
        Task<JsonNode?> waiting = fixture.Ada.PostAsync(
            "barriers/import/arrive",
            new
            {
                participant = "shard-1",
                parties = 3,
                waitMs = 600_000,
            }
        );
        await using ConsoleWindow window = await fixture.OpenAsync("barriers/import", fixture.Ada);
        await window.SeeAsync("2 participants missing");

        await window.PressAsync("Open…");
        await ConsoleWindow.See(window.Dialog.GetByText("1 participant goes on without 2 others that are missing."));
        await window.ConfirmAsync("Open barrier", ("Reason", "the other shards are empty"));

        Assert.Equal(1, (int)(await Eventually.CompletesAsync("it goes on", waiting, TimeSpan.FromSeconds(90)))!["parties"]!);
        await ConsoleWindow.See(window.Page.Locator(".log li", new() { HasText = "the other shards are empty" }));
    }

    [Fact]
    public async Task One_level_of_names_is_shown_like_a_folder()
    {
        await fixture.Ada.PostAsync("counters/folder%2Ftotal/increment", new { by = 3 });
        await fixture.Ada.PostAsync("counters/folder%2Fnorth%2Fshop/increment", new { by = 1 });
        await using ConsoleWindow window = await fixture.OpenAsync("counters?prefix=folder/", fixture.Ada);
        await window.SeeAsync("folder/north/shop");

        await window.PressAsync("One level");
        await window.SeeAsync("folder/total");
        await Assertions.Expect(window.Page.Locator(".row")).ToHaveCountAsync(1, new() { Timeout = 90_000 });
        await window.PressAsync("folder/north/");

        await window.SeeAsync("folder/north/shop");
        await Assertions.Expect(window.Page.Locator(".row")).ToHaveCountAsync(1, new() { Timeout = 90_000 });
    }

    [Fact]
    public async Task A_schedule_is_made_and_removed()
    {
        await using ConsoleWindow window = await fixture.OpenAsync("schedules", fixture.Ada);

        await window.PressAsync("New schedule…");
        await window.ConfirmAsync(
            "Create",
            ("Name", "nightly"),
            ("Queue", "reports"),
            ("Message", """{"report":"sales"}"""),
            ("Time zone", "Europe/Berlin"),
            ("Reason", "the boss wants it")
        );

        await window.SeeAsync("30 2 * * *, Europe/Berlin");
        Assert.Equal("reports", (string)(await fixture.Ada.GetAsync("schedules/nightly"))!["queue"]!);
        await window.PressAsync("Remove…");
        await window.ConfirmAsync("Remove schedule", ("Reason", "he does not read it"));
        await window.SeeAsync("There is no schedule “nightly”.");
    }

    [Fact]
    public async Task All_that_an_owner_has_is_found_in_one_search()
    {
        await fixture.Ada.PostAsync("locks/search:a/acquire", new { owner = "etl-9", ttlMs = 3_600_000 });
        await fixture.Ada.PostAsync(
            "semaphores/search/acquire",
            new
            {
                owner = "etl-9",
                limit = 2,
                ttlMs = 3_600_000,
            }
        );
        await fixture.Ada.PostAsync("elections/search/campaign", new { candidate = "ETL-9", ttlMs = 3_600_000 });
        await using ConsoleWindow window = await fixture.OpenAsync("owners", fixture.Ada);

        await window.Main.GetByLabel("Owner").FillAsync("etl-9");
        await window.PressAsync("Search");

        await window.SeeAsync("search:a");
        await window.SeeAsync("has 1 permit");
        await window.SeeAsync("leads");
        await Assertions.Expect(window.Page.Locator(".log li")).ToHaveCountAsync(3, new() { Timeout = 90_000 });
    }

    [Fact]
    public async Task The_audit_is_searched_by_kind_name_and_principal()
    {
        await fixture.Ada.PostAsync("counters/searched/increment", new { by = 1 });
        await fixture.Ada.PostAsync("locks/searched/acquire", new { owner = "x" });
        await using ConsoleWindow window = await fixture.OpenAsync("audit", fixture.Ada);

        await window.Main.GetByLabel("Kind").SelectOptionAsync("counters");
        await window.Main.GetByLabel("Name").FillAsync("searched");
        await window.Main.GetByLabel("Who").FillAsync("ada");
        await window.Main.GetByLabel("Who").PressAsync("Enter");

        await Assertions.Expect(window.Page.Locator(".log li")).ToHaveCountAsync(1, new() { Timeout = 90_000 });
        await ConsoleWindow.See(window.Page.Locator(".log li", new() { HasText = "increment" }));
        await window.Main.GetByLabel("Until").FillAsync("2020-01-01T00:00");
        await window.Main.GetByLabel("Until").PressAsync("Enter");
        await window.SeeAsync("Nothing that this instance remembers.");
    }

    [Fact]
    public async Task Whoever_may_only_look_is_asked_for_a_key_and_cannot_break_anything()
    {
        await fixture.Ada.PostAsync("locks/report/acquire", new { owner = "billing-7", ttlMs = 3_600_000 });
        await using ConsoleWindow window = await fixture.OpenAsync("locks/report", who: null);

        await window.ConfirmAsync("Continue", ("Key", "nonsense"));
        await ConsoleWindow.See(window.Dialog.GetByText("does not know this key"));
        await window.ConfirmAsync("Continue", ("Key", fixture.Bob.Key));

        await ConsoleWindow.See(window.Page.Locator(".holder", new() { HasText = "billing-7" }));
        await window.SeeAsync("you need the permission “admin locks/report”");
        await Assertions.Expect(window.Main.GetByRole(AriaRole.Button, new() { Name = "Force-release…" })).ToBeDisabledAsync();
        Assert.Equal(0, await window.Page.EvaluateAsync<int>("localStorage.length + document.cookie.length"));
    }

    [Fact]
    public async Task The_page_says_that_the_service_is_away_and_comes_back_by_itself()
    {
        await fixture.Ada.PostAsync("counters/visitors/increment", new { by = 41 });
        await using ConsoleWindow window = await fixture.OpenAsync("counters/visitors", fixture.Ada);
        await ConsoleWindow.See(window.Main.GetByText("41", new() { Exact = true }));

        fixture.Link.Close();
        fixture.Link.Cut();
        await ConsoleWindow.See(window.Page.GetByText("The service does not answer."));
        await fixture.Ada.PostAsync("counters/visitors/increment", new { by = 1 });
        fixture.Link.Open();

        await ConsoleWindow.See(window.Main.GetByText("42", new() { Exact = true }));
        await Assertions.Expect(window.Page.GetByText("The service does not answer.")).ToBeHiddenAsync(new() { Timeout = 90_000 });
    }

    private Task<JsonNode?> WaitAsync(string owner) =>
        fixture.Ada.PostAsync(
            "locks/many:stuck/acquire",
            new
            {
                owner,
                waitMs = 600_000,
                ttlMs = 3_600_000,
            }
        );

    /// <summary>Takes many locks, as many in one request as there can be.</summary>
    private Task HoldAsync(int count) =>
        Parallel.ForEachAsync(Enumerable.Range(0, count).Chunk(32), async (numbers, cancellation) => await fixture.Ada.PostAsync(
                "multilocks/acquire",
                new
                {
                    owner = $"worker-{numbers[0] / 32}",
                    ttlMs = 3_600_000,
                    locks = numbers.Select(number => new { name = $"many:{number:00000}" }),
                },
                cancellation
            ));
}
