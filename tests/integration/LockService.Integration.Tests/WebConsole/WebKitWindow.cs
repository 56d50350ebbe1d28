using System.Net.Sockets;
using LockService.Testing;
using OpenQA.Selenium;
using OpenQA.Selenium.Remote;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>
/// A window of Debian's WebKitGTK on a virtual display. Playwright can drive only its own build of WebKit, so this uses Selenium. It starts
/// the driver itself, so Selenium never runs Selenium Manager, which downloads drivers and reports usage statistics.
/// </summary>
internal sealed class WebKitWindow : IDisposable
{
    private const string DriverPath = "/usr/bin/WebKitWebDriver";

    /// <summary>Xvfb chooses a free display, and writes its number to a file when it is ready. It uses only an abstract socket.</summary>
    private const string StartDisplay = "exec Xvfb -displayfd 3 -nolisten unix -screen 0 1280x800x24 3> \"$0\"";

    private static readonly TimeSpan s_deadline = TimeSpan.FromMilliseconds(ConsoleWindow.Deadline);

    private readonly string _displayFile = Path.GetTempFileName();
    private WatchedProcess? _display;
    private WatchedProcess? _driver;
    private RemoteWebDriver _browser = null!;

    internal async Task OpenAsync(Uri address)
    {
        _display = await WatchedProcess.StartAsync("sh", "-c", StartDisplay, _displayFile);
        await Eventually.TrueAsync("Xvfb is ready", () => File.ReadAllText(_displayFile).EndsWith('\n'), s_deadline);
        string display = (await File.ReadAllTextAsync(_displayFile)).Trim();

        var driverAddress = new Uri($"http://127.0.0.1:{FreePort.Next()}");
        _driver = await WatchedProcess.StartAsync("env", $"DISPLAY=:{display}", DriverPath, $"--port={driverAddress.Port}");
        await Eventually.TrueAsync("the driver is listening", () => IsListeningAsync(driverAddress), s_deadline);

        _browser = new RemoteWebDriver(driverAddress, new WebKitOptions().ToCapabilities(), s_deadline);
        await _browser.Navigate().GoToUrlAsync(address);
    }

    internal object? Run(string script) => _browser.ExecuteScript(script);

    /// <summary>Waits until the page has an element that matches the CSS selector.</summary>
    internal async Task<IWebElement> FindAsync(string selector)
    {
        await Eventually.TrueAsync($"the page has {selector}", () => _browser.FindElements(By.CssSelector(selector)).Count > 0, s_deadline);
        return _browser.FindElement(By.CssSelector(selector));
    }

    /// <summary>
    /// Causes a full garbage collection, which a script cannot start directly. An object that has survived one collection is in the old
    /// generation, so only a full collection frees it.
    /// </summary>
    internal async Task CollectGarbageAsync()
    {
        Run("window.survivor = {}; window.garbage = new WeakRef({})");
        await AllocateUntilCollectedAsync();
        Run("window.garbage = new WeakRef(survivor); window.survivor = null");
        await AllocateUntilCollectedAsync();
    }

    public void Dispose()
    {
        _browser?.Dispose();
        _driver?.Dispose();
        _display?.Dispose();
        File.Delete(_displayFile);
    }

    /// <summary>It allocates in a later task, because <c>deref</c> keeps the object alive until the end of the current one.</summary>
    private Task AllocateUntilCollectedAsync() =>
        Eventually.TrueAsync(
            "the garbage is collected",
            () => Run("setTimeout(() => window.ballast = Array.from({ length: 1e6 }, () => ({}))); return !garbage.deref()") is true,
            s_deadline
        );

    private static async Task<bool> IsListeningAsync(Uri address)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(address.Host, address.Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Selenium has no options for WebKitGTK. Without any, the driver starts its MiniBrowser.</summary>
    private sealed class WebKitOptions : DriverOptions
    {
        public override ICapabilities ToCapabilities() => GenerateDesiredCapabilities(isSpecificationCompliant: true);
    }
}
