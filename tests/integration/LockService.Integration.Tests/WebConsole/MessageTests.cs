using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>The list of a queue's messages (<c>messages.js</c>), and the drawer that shows one message (<c>message.js</c>).</summary>
[Collection(SharedConsole.Name)]
public sealed class MessageTests(ConsoleFixture fixture)
{
    private readonly string _path = $"queues/zz-messages-{Guid.NewGuid():n}";

    [Fact]
    public async Task Message_after_the_first_50_can_be_opened()
    {
        var messages = Enumerable.Range(1, 60).Select(number => new { body = $"parcel {number:00}" });
        await fixture.Ada.PostAsync($"{_path}/enqueue", new { messages });
        await using ConsoleWindow window = await fixture.OpenAsync(_path, fixture.Ada);

        await window.PressAsync("Next page");
        await window.PressAsync("parcel 60");

        await ConsoleWindow.See(window.Dialog.GetByText("parcel 60"));
        await window.PressInDialogAsync("Close");
        await window.PressAsync("Previous page");
        await window.SeeAsync("parcel 01");
    }

    [Fact]
    public async Task Numbers_in_a_body_are_shown_as_they_were_sent()
    {
        const string body = "[19.90,0.12345678901234567890,1e400,-0,12345678901234567890.5,1E3]";
        using var request = new StringContent($$"""{"body":{{body}}}""", Encoding.UTF8, "application/json");
        await fixture.Ada.PostAsync($"{_path}/enqueue", request);
        await using ConsoleWindow window = await fixture.OpenAsync(_path, fixture.Ada);

        await window.PressAsync(body);

        await ConsoleWindow.See(window.Dialog.GetByText("0.12345678901234567890"));
    }

    [Fact]
    public async Task Revoked_delivery_goes_to_another_consumer()
    {
        await fixture.Ada.PostAsync($"{_path}/enqueue", new { body = "a parcel" });
        await DequeueAsync("hung-worker");
        await using ConsoleWindow window = await fixture.OpenAsync(_path, fixture.Ada);
        await window.SeeAsync("hung-worker");

        await window.PressAsync("a parcel");
        await window.PressInDialogAsync("Revoke delivery…");
        await window.Dialog.GetByLabel("Reason").FillAsync("its handler hangs");
        await window.Page.Keyboard.PressAsync("Enter");

        await window.AppliedAsync();
        await fixture.AuditedAsync("its handler hangs");
    }

    [Fact]
    public async Task Delayed_message_is_delivered_now_and_then_deleted()
    {
        await fixture.Ada.PostAsync($"{_path}/enqueue", new { body = "a parcel", delayMs = 3_600_000 });
        await using ConsoleWindow window = await fixture.OpenAsync(_path, fixture.Ada);
        await window.PressAsync("a parcel");

        await window.PressInDialogAsync("Deliver now…");
        await window.ConfirmAsync("Deliver message", ("Reason", "it is urgent"));
        await ConsoleWindow.See(window.Dialog.GetByText("Ready", new() { Exact = true }));
        await window.PressInDialogAsync("Delete…");
        await window.ConfirmAsync("Delete message", ("Reason", "sent by hand"));

        await ConsoleWindow.See(window.Dialog.GetByText("no longer exists"));
        Assert.Equal(0, (int)(await fixture.Ada.GetAsync(_path))!["ready"]!);
    }

    [Fact]
    public async Task Blocked_group_leads_to_the_dead_letter_that_blocks_it()
    {
        await fixture.Ada.PostAsync($"{_path}/enqueue", new { body = "paid", groupId = "order-7" });
        await fixture.Ada.PostAsync($"{_path}/enqueue", new { body = "sent", groupId = "order-7" });
        JsonNode paid = await DequeueAsync("worker");
        await fixture.Ada.PostAsync($"{_path}/nack", new { leaseIds = new[] { (string)paid["leaseId"]! }, outcome = "rejected" });
        await using ConsoleWindow window = await fixture.OpenAsync(_path, fixture.Ada);
        ILocator blocked = window.Main.GetByRole(AriaRole.List, new() { Name = "Blocked groups" });

        await Assertions.Expect(blocked).ToContainTextAsync("order-7");
        await window.SeeAsync("blocks its group");
        await blocked.GetByRole(AriaRole.Button, new() { Name = (string)paid["messageId"]! }).ClickAsync();
        await window.PressInDialogAsync("Redrive…");
        await window.ConfirmAsync("Redrive message", ("Reason", "the bank is back"));

        await Assertions.Expect(blocked).ToBeHiddenAsync();
    }

    private async Task<JsonNode> DequeueAsync(string owner) =>
        (
            await fixture.Ada.PostAsync(
                $"{_path}/dequeue",
                new
                {
                    owner,
                    leaseMs = 600_000,
                    waitMs = 60_000,
                }
            )
        )!["messages"]![0]!;
}
