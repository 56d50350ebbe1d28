using LockService.Testing;

namespace LockService.Api.Tests;

/// <summary>
/// A service process with an embedded store of its own, for tests that need environment variables, signals or the real standard output.
/// All other tests use the much cheaper <see cref="InProcessService"/>.
/// </summary>
internal sealed class StandaloneService : IAsyncDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("lockservice-");

    private StandaloneService() { }

    internal ServiceProcess Process { get; private set; } = null!;

    internal Caller Caller => new(Process.Http);

    /// <param name="settings">Settings without their section, such as <c>MaxWaiters=5</c>.</param>
    internal static Task<StandaloneService> StartAsync(params string[] settings) => StartAsync([], settings);

    /// <param name="environment">Environment variables for the process.</param>
    /// <param name="settings">Settings without their section.</param>
    internal static async Task<StandaloneService> StartAsync(string[] environment, string[] settings)
    {
        var service = new StandaloneService();
        service.Process = await ServiceProcess.StartPatientAsync(
            "",
            environment,
            [$"--LockService:DataDirectory={service._data.FullName}", .. settings.Select(setting => $"--LockService:{setting}")]
        );
        await service.Process.ReadyAsync();
        return service;
    }

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        _data.Delete(recursive: true);
    }
}
