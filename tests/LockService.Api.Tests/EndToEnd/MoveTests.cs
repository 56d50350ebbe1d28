using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>The service moves as docs/moving.md tells its operator, by the commands of that page.</summary>
public sealed class MoveTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-move-").FullName;

    private string Data => Path.Combine(_directory, "data");

    private string Copy => Path.Combine(_directory, "copy");

    private string Back => Path.Combine(_directory, "back");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Nobody_loses_anything_when_the_service_moves_to_an_ensemble_and_back()
    {
        File.CreateSymbolicLink(Path.Combine(_directory, "lockservice"), Path.Combine(AppContext.BaseDirectory, "LockService.Api"));
        File.CreateSymbolicLink(Path.Combine(_directory, "lockctl"), Lockctl.Path);
        Belongings first = await WhileServingAsync("", Data, Belongings.TakeAsync);
        await RunAsync("backup \"$file\" --from \"$data\"", ("file", "first"), ("data", Data));
        await RunAsync("restore \"$file\" --to-zookeeper \"$copy\"", ("file", "first"), ("copy", Copy));

        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(
            new ZooKeeperServerOptions { Snapshots = Path.Combine(Copy, "version-2") }
        );
        Belongings second = await WhileServingAsync(ensemble.ConnectString, Data, first.UseAsync);
        string leader = (await ensemble.LeaderAsync()).DataDirectory;
        await RunAsync("backup \"$file\" --from \"$data\"", ("file", "second"), ("data", leader));
        await RunAsync("restore \"$file\" --to \"$copy\"", ("file", "second"), ("copy", Back));
        Belongings third = await WhileServingAsync("", Back, second.UseAsync);

        Assert.True(first.Token < second.Token && second.Token < third.Token, $"{first.Token}, {second.Token}, {third.Token}");
        Assert.True(third.Token < 1L << 53, "a number of JSON is exact only up to 2^53");
    }

    private static async Task<Belongings> WhileServingAsync(string zooKeeper, string data, Func<ServiceProcess, Task<Belongings>> call)
    {
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            zooKeeper,
            $"--LockService:DataDirectory={data}",
            "--LockService:StoreDeadlineMs=20000"
        );
        await service.ReadyAsync();
        Belongings belongings = await call(service);
        await service.TerminateAsync();
        Assert.Equal(0, await Eventually.CompletesAsync("the service ends", service.Exited));
        return belongings;
    }

    /// <summary>Runs a command of the page, which must have it in this form.</summary>
    private async Task RunAsync(string command, params (string Name, string Value)[] variables)
    {
        string line = File.ReadLines(Repository.File("docs/moving.md")).Single(line => line == $"lockctl {command}");
        var start = new ProcessStartInfo("sh", ["-c", line]) { WorkingDirectory = _directory, RedirectStandardError = true };
        start.Environment["PATH"] = $"{_directory}:{start.Environment["PATH"]}";
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        using Process process = Process.Start(start)!;
        string errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, errors);
    }
}
