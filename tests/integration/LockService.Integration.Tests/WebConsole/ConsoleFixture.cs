using System.Text.Json;
using LockService.Testing;
using Microsoft.Playwright;
using Xunit;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>A service with authentication enabled, and a browser.</summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-console-");
    private ServiceProcess _service = null!;
    private IPlaywright _playwright = null!;
    private IBrowser _browser = null!;

    /// <summary>Has the admin permission on everything.</summary>
    internal Operator Ada { get; } = new("ada", "admin *");

    /// <summary>Has only the read permission.</summary>
    internal Operator Bob { get; } = new("bob", "read *");

    /// <summary>Has the use permission, but not admin.</summary>
    internal Operator Cleo { get; } = new("cleo", "use *");

    /// <summary>May read nothing.</summary>
    internal Operator Dan { get; } = new("dan", "send queues/*");

    /// <summary>May read only the names of one team.</summary>
    internal Operator Eve { get; } = new("eve", "read */zz-team.*");

    /// <summary>The service's wall clock.</summary>
    internal ScreenshotClock Clock { get; private set; } = null!;

    /// <summary>A TCP proxy between the browser and the service, for simulating outages.</summary>
    internal Link Link { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        string keys = Path.Combine(_directory.FullName, "principals.json");
        await File.WriteAllTextAsync(
            keys,
            JsonSerializer.Serialize(new { principals = new[] { Ada.Entry, Bob.Entry, Cleo.Entry, Dan.Entry, Eve.Entry } })
        );
        Clock = new ScreenshotClock(_directory.FullName);
        Clock.Set(TimeSpan.Zero);
        _service = await ServiceProcess.StartPatientAsync(
            "",
            Clock.Environment,
            [
                $"--LockService:DataDirectory={Path.Combine(_directory.FullName, "data")}",
                $"--LockService:KeyFile={keys}",
                // The service also serves its paths without the prefix, and most tests use those.
                "--LockService:PathBase=/shard-a",
            ]
        );
        await _service.ReadyAsync();
        Ada.Http = Bob.Http = _service.Http;
        Link = new Link(_service.Address.Port);
        Assertions.SetDefaultExpectTimeout(ConsoleWindow.Deadline);
        _playwright = await Playwright.CreateAsync();
        // Use the installed Chromium instead of downloading one.
        _browser = await _playwright.Chromium.LaunchAsync(
            new() { ExecutablePath = Environment.GetEnvironmentVariable("LOCKSERVICE_CHROMIUM") ?? "/usr/bin/chromium" }
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
        Link.Dispose();
        await _service.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    /// <summary>Opens a blank page whose requests carry no API key.</summary>
    internal Task<IPage> NewPageAsync(BrowserNewPageOptions options) => _browser.NewPageAsync(options);

    /// <summary>Waits until the audit log has an entry with the reason.</summary>
    internal Task AuditedAsync(string reason) =>
        Eventually.TrueAsync("the reason is in the audit log", () =>
            _service.AuditedRequests().Any(line => (string?)line["Reason"] == reason)
        );

    /// <summary>Opens the console in a new browser context.</summary>
    /// <param name="view">Such as <c>locks/report</c>.</param>
    /// <param name="who">The user whose API key is preset; null for none.</param>
    /// <param name="options">The viewport and color scheme.</param>
    internal async Task<ConsoleWindow> OpenAsync(string view, Operator? who, BrowserNewContextOptions? options = null)
    {
        options ??= new();
        options.BaseURL ??= $"http://127.0.0.1:{Link.Port}";
        var window = new ConsoleWindow(await _browser.NewContextAsync(options));
        await window.OpenAsync(view, who?.Key);
        return window;
    }
}

/// <summary>Tests that share one service. A class that creates <see cref="SampleData"/> needs its own, because the names would collide.</summary>
[CollectionDefinition(Name)]
public sealed class SharedConsole : ICollectionFixture<ConsoleFixture>
{
    public const string Name = "console";
}
