using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

/// <summary>
/// Runs inside a service that a test has started (through <c>DOTNET_STARTUP_HOOKS</c>) and kills it when its standard input closes. The test
/// process holds the other end of that pipe, so a crashed test run leaves no service behind, on any operating system. For each byte on
/// that pipe, the hook also writes the number of bytes that the service has allocated to its standard error.
/// </summary>
[SuppressMessage("Design", "CA1050", Justification = "The runtime looks for this name in the global namespace.")]
internal static class StartupHook
{
    internal const string AllocatedBytesPrefix = "Allocated bytes: ";

    public static void Initialize() => new Thread(ServeUntilEndOfInput) { IsBackground = true, Name = "Test watchdog" }.Start();

    private static void ServeUntilEndOfInput()
    {
        using Stream input = Console.OpenStandardInput();
        while (input.ReadByte() >= 0)
        {
            Console.Error.WriteLine($"{AllocatedBytesPrefix}{GC.GetTotalAllocatedBytes(precise: true)}");
        }

        Process.GetCurrentProcess().Kill();
    }
}
