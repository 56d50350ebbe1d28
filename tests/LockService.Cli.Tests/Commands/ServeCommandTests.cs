using LockService.Client;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary><c>lockctl serve</c>, using the service that was built with the tests.</summary>
[Trait("Category", "Integration")]
public sealed class ServeCommandTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("lockservice-serve-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Service_serves_the_configured_URL_with_its_path_and_stops_on_SIGTERM()
    {
        File.CreateSymbolicLink(Path.Combine(_folder.FullName, "lockservice"), ServiceProcess.Executable);
        var address = new Uri($"http://127.0.0.1:{FreePort.Next()}/shard-a/");
        await using Lockctl service = Lockctl.Start(
            address,
            [$"PATH={_folder}:{Environment.GetEnvironmentVariable("PATH")}"],
            ["serve", "--memory"]
        );

        await using var client = new LockServiceClient(new LockServiceOptions { Url = address, RetryTimeout = TimeSpan.FromMinutes(2) });
        long added = (await client.Counters.IncrementAsync("served")).Value;
        (int exitCode, string value, _) = await Lockctl.RunAsync(new Uri(address, "/shard-a"), "counter", "increment", "served");
        await service.SignalAsync("TERM");

        Assert.Equal((1, 0), (added, await service.EndAsync()));
        Assert.Equal((0, "2"), (exitCode, value.Trim()));
        Assert.Contains("The state is in memory", await service.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_service_executable_prints_the_install_command()
    {
        await using var serve = Lockctl.StartCommand(
            new Uri("http://127.0.0.1:1"),
            ["sh", "-c", $"cd \"$0\"; {Lockctl.CopyCommand}; exec ./lockctl serve", _folder.FullName]
        );

        Assert.Equal(127, await serve.EndAsync());
        Assert.EndsWith("sh install.sh lockservice\n", await serve.Errors, StringComparison.Ordinal);
    }
}
