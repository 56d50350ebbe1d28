using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

/// <summary>
/// Runs inside a service that a test has started (through <c>DOTNET_STARTUP_HOOKS</c>) and kills it when its standard input closes. The test
/// process holds the other end of that pipe, so a crashed test run leaves no service behind, on any operating system.
/// </summary>
[SuppressMessage("Design", "CA1050", Justification = "The runtime looks for this name in the global namespace.")]
internal static class StartupHook
{
    public static void Initialize()
    {
        // The size of a page is not a setting of the service, so a test that needs small pages passes it this way.
        if (int.TryParse(Environment.GetEnvironmentVariable("TEST_PAGE_ENTRIES"), out int entries))
        {
            AppContext.SetData("LockService.PageEntries", entries);
        }

        // Nor is a TCP port for the embedded store.
        if (int.TryParse(Environment.GetEnvironmentVariable("TEST_STORE_PORT"), out int port))
        {
            AppContext.SetData("LockService.StorePort", port);
        }

        new Thread(KillAtEndOfInput) { IsBackground = true, Name = "Test watchdog" }.Start();
    }

    private static void KillAtEndOfInput()
    {
        Console.OpenStandardInput().CopyTo(Stream.Null);
        Process.GetCurrentProcess().Kill();
    }
}
