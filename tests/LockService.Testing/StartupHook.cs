using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

/// <summary>
/// Runs inside a service that a test has started (through <c>DOTNET_STARTUP_HOOKS</c>) and kills it when its standard input closes. The test
/// process holds the other end of that pipe, so a crashed test run leaves no service behind, on any operating system.
/// </summary>
[SuppressMessage("Design", "CA1050", Justification = "The runtime looks for this name in the global namespace.")]
internal static class StartupHook
{
    public static void Initialize() => new Thread(KillAtEndOfInput) { IsBackground = true, Name = "Test watchdog" }.Start();

    private static void KillAtEndOfInput()
    {
        Console.OpenStandardInput().CopyTo(Stream.Null);
        Process.GetCurrentProcess().Kill();
    }
}
