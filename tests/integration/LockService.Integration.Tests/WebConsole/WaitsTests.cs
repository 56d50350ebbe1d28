using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>The wait-for graph (<c>waits.js</c>, <c>graph.js</c>). It has a service of its own, because it counts all waiters.</summary>
public sealed class WaitsTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    [Fact]
    public async Task Readers_behind_a_writer_are_drawn_and_counted_by_request_and_their_deadlock_is_shown()
    {
        await using var catalog = new Scene(fixture.Ada, "catalog");
        await using var index = new Scene(fixture.Ada, "index");
        await catalog.PostAsync("locks", "acquire", new { owner = "reader-1", mode = "shared" });
        await index.PostAsync("locks", "acquire", new { owner = "reader-3" });
        await catalog.WaitForLockAsync("writer", "exclusive");
        await catalog.WaitForLockAsync("reader-2", "shared");
        await catalog.WaitForLockAsync("reader-3", "shared");
        await index.WaitForLockAsync("reader-1", "exclusive");

        await using ConsoleWindow window = await fixture.OpenAsync("waits", fixture.Ada);

        await window.SeeAsync("Possible deadlock between 3 owners");
        await Assertions.Expect(window.Main.Locator(".count")).ToHaveTextAsync("4 waiters");
        await Assertions.Expect(window.Main.Locator(".box")).ToHaveCountAsync(4);
        await Assertions.Expect(window.Main.Locator(".line.queued")).ToHaveCountAsync(2);
        await Assertions
            .Expect(window.Main.Locator(".waiter").Nth(1))
            .ToContainTextAsync(new Regex("reader-2 has waited.*writer is ahead"));

        await catalog.WaitForLockAsync("reader-2", "shared");

        await Assertions.Expect(window.Main.Locator(".count")).ToHaveTextAsync("5 waiters");
        await Assertions.Expect(window.Main.Locator(".waiter")).ToHaveCountAsync(5);
    }
}
