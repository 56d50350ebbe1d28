using LockService.EmbeddedStore.Tests.Durability;
using LockService.EmbeddedStore.Tests.Storage;

namespace LockService.EmbeddedStore.Tests;

/// <summary>The entry point used when a test starts this assembly as a child process, to kill it or to give it a small disk.</summary>
internal static class TestProcess
{
    public static async Task Main(string[] arguments)
    {
        switch (arguments)
        {
            case ["store", string directory, string port]:
                await StoreProcess.RunAsync(directory, port);
                break;
            case ["full-disk-clients", string disk]:
                await FullDiskClientScenario.RunAsync(disk);
                break;
            case ["map", string directory]:
                MapProcess.Run(directory);
                break;
            case ["full-disk", string disk]:
                FullDiskMapScenario.Run(disk);
                break;
            default:
                throw new ArgumentException($"Unknown command '{string.Join(' ', arguments)}'.", nameof(arguments));
        }
    }
}
