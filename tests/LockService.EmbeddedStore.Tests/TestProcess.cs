using LockService.EmbeddedStore.Tests.Storage;
using Xunit.MicrosoftTestingPlatform;

namespace LockService.EmbeddedStore.Tests;

/// <summary>Runs the tests, unless a test has started this assembly as a child process, to kill it or to give it a small disk.</summary>
internal static class TestProcess
{
    public static async Task<int> Main(string[] arguments)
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
                return await TestPlatformTestFramework.RunAsync(arguments, SelfRegisteredExtensions.AddSelfRegisteredExtensions);
        }

        return 0;
    }
}
