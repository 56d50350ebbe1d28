using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Commands;

/// <summary><c>lockctl serve</c>, with the service that was built with the tests in the place of the packaged one.</summary>
public sealed class ServeCommandTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("lockservice-serve-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_service_runs_where_other_commands_look_for_it_and_ends_when_it_is_told_to()
    {
        File.CreateSymbolicLink(Path.Combine(_folder.FullName, "lockservice"), Path.Combine(AppContext.BaseDirectory, "LockService.Api"));
        var address = new Uri($"http://127.0.0.1:{FreePort.Next()}");
        await using Lockctl service = Lockctl.Start(
            address,
            [$"PATH={_folder}:{Environment.GetEnvironmentVariable("PATH")}"],
            ["serve", "--memory"]
        );

        await using var client = new LockServiceClient(new LockServiceOptions { Url = address, RetryTimeout = TimeSpan.FromMinutes(2) });
        long added = (await client.Counters.IncrementAsync("served")).Value;
        await service.SignalAsync("TERM");

        Assert.Equal((1, 0), (added, await service.EndAsync()));
        Assert.Contains("The state is in memory", await service.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Where_the_service_is_missing_it_is_told_how_to_get_it()
    {
        (int exitCode, _, string errors) = await Lockctl.RunAsync(new Uri("http://127.0.0.1:1"), "serve");

        Assert.Equal(127, exitCode);
        Assert.EndsWith("sh install.sh lockservice", errors, StringComparison.Ordinal);
    }
}
