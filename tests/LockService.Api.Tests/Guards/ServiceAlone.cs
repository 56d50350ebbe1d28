using LockService.Testing;

namespace LockService.Api.Tests.Guards;

/// <summary>A service that keeps its state itself, for tests that need settings of their own.</summary>
internal sealed class ServiceAlone : IAsyncDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("lockservice-");

    private ServiceAlone() { }

    internal ServiceProcess Process { get; private set; } = null!;

    internal Caller Caller => new(Process.Http);

    /// <param name="settings">Settings without their section, such as <c>MaxWaiters=5</c>.</param>
    internal static Task<ServiceAlone> StartAsync(params string[] settings) => StartAsync([], settings);

    /// <param name="environment">Variables of its environment.</param>
    /// <param name="settings">Settings without their section.</param>
    internal static async Task<ServiceAlone> StartAsync(string[] environment, string[] settings)
    {
        var service = new ServiceAlone();
        service.Process = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            environment,
            [
                $"--LockService:DataDirectory={service._data.FullName}",
                "--LockService:StoreDeadlineMs=20000",
                .. settings.Select(setting => $"--LockService:{setting}"),
            ]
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
