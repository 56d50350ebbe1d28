using LockService.Testing;
using OpenQA.Selenium;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>A smoke test in Safari's engine, with the faults that Chromium does not show.</summary>
[Trait("Category", "Long")]
public sealed class WebKitTests(ConsoleFixture fixture) : IClassFixture<ConsoleFixture>
{
    /// <summary>A browser's limit on the HTTP/1.1 connections to one host.</summary>
    private const int MaxConnections = 6;

    [Fact]
    public async Task Every_list_loads_and_closed_views_free_their_connections_and_arrowheads_are_not_black()
    {
        await using var data = new SampleData(fixture.Ada, fixture.Clock);
        await data.BeginAsync();
        using var window = new WebKitWindow();
        await SignInAsync(window, "");

        foreach (string kind in (string[])["counters", "queues", "semaphores", "elections", "groups", "rate-limits", "config", "locks"])
        {
            window.Run($"location.hash = '#/{kind}'");
            await window.FindAsync($".table.{kind} .row");
        }

        foreach (int number in Enumerable.Range(1, MaxConnections + 1))
        {
            window.Run($"location.hash = '#/locks/stock:warehouse-{number:00}'");
            await window.FindAsync(".live");
            await window.CollectGarbageAsync();
            window.Run("history.back()");
            await window.FindAsync(".table.locks .row");
        }

        window.Run("location.hash = '#/waits'");
        await window.FindAsync("marker path");
        Assert.NotEqual("rgb(0, 0, 0)", window.Run("return getComputedStyle(document.querySelector('marker path')).fill"));
    }

    [Fact]
    public async Task Request_without_a_response_times_out_after_a_garbage_collection()
    {
        using var link = new Link(fixture.Link.Port);
        using var window = new WebKitWindow();
        await SignInAsync(window, "locks/zz-unused", link);
        await window.FindAsync(".live");

        link.Stall();
        window.Run("location.hash = '#/counters'");
        await window.FindAsync("#search");
        await window.CollectGarbageAsync();

        await window.FindAsync(".notice");
    }

    private async Task SignInAsync(WebKitWindow window, string view, Link? link = null)
    {
        await window.OpenAsync(new Uri($"http://127.0.0.1:{(link ?? fixture.Link).Port}/console#/{view}"));
        IWebElement field = await window.FindAsync("#key");
        field.SendKeys(fixture.Ada.Key + Keys.Enter);
    }
}
