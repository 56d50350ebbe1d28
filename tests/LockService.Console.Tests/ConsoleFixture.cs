using System.Text.Json;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Console.Tests;

/// <summary>One service, which asks its callers who they are, and one browser for all tests.</summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-console-");
    private ServiceProcess _service = null!;
    private IPlaywright _playwright = null!;
    private IBrowser _browser = null!;

    /// <summary>May do everything.</summary>
    internal Operator Ada { get; } = new("ada", "admin *");

    /// <summary>May only look.</summary>
    internal Operator Bob { get; } = new("bob", "read *");

    /// <summary>The service's wall clock.</summary>
    internal PicturedClock Clock { get; private set; } = null!;

    /// <summary>The way from the browser to the service.</summary>
    internal Link Link { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        string keys = Path.Combine(_directory.FullName, "principals.json");
        await File.WriteAllTextAsync(keys, JsonSerializer.Serialize(new { principals = new[] { Ada.Entry, Bob.Entry } }));
        Clock = new PicturedClock(_directory.FullName);
        Clock.Set(TimeSpan.Zero);
        _service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            Clock.Environment,
            [
                $"--LockService:DataDirectory={Path.Combine(_directory.FullName, "data")}",
                $"--LockService:KeyFile={keys}",
                "--LockService:StoreDeadlineMs=20000",
            ]
        );
        await _service.ReadyAsync();
        Ada.Http = Bob.Http = _service.Http;
        Link = new Link(_service.Address.Port);
        _playwright = await Playwright.CreateAsync();
        // Debian's own browser: none is downloaded.
        _browser = await _playwright.Chromium.LaunchAsync(
            new() { ExecutablePath = Environment.GetEnvironmentVariable("LOCKSERVICE_CHROMIUM") ?? "/usr/bin/chromium" }
        );
    }

    public async Task DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
        Link.Dispose();
        await _service.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    /// <summary>Opens the console in a window of its own.</summary>
    /// <param name="view">Such as <c>locks/report</c>.</param>
    /// <param name="who">Whose key the window has; null for none.</param>
    /// <param name="options">What kind of window.</param>
    internal async Task<ConsoleWindow> OpenAsync(string view, Operator? who, BrowserNewContextOptions? options = null)
    {
        options ??= new();
        options.BaseURL = $"http://127.0.0.1:{Link.Port}";
        var window = new ConsoleWindow(await _browser.NewContextAsync(options));
        await window.OpenAsync(view, who?.Key);
        return window;
    }
}

[CollectionDefinition(Name)]
public sealed class SharedConsole : ICollectionFixture<ConsoleFixture>
{
    public const string Name = "console";
}
