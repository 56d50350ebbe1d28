using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Migrates the store with the commands in docs/operations/backup-and-restore.md.</summary>
[Trait("Category", "Integration")]
public sealed class MigrationTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-move-").FullName;

    private string Data => Path.Combine(_directory, "data");

    private string Copy => Path.Combine(_directory, "copy");

    private string Back => Path.Combine(_directory, "back");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Migration_to_an_ensemble_and_back_preserves_all_state()
    {
        File.CreateSymbolicLink(Path.Combine(_directory, "lockservice"), ServiceProcess.Executable);
        File.CreateSymbolicLink(Path.Combine(_directory, "lockctl"), Lockctl.Path);
        ClientState first = await WhileServingAsync("", Data, ClientState.TakeAsync);
        await RunAsync("backup \"$file\" --from \"$data\"", ("file", "first"), ("data", Data));
        string warnings = await RunAsync("restore \"$file\" --to-zookeeper \"$copy\" --migration", ("file", "first"), ("copy", Copy));
        Assert.Contains("no record of earlier fencing tokens", warnings, StringComparison.Ordinal);

        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(
            new ZooKeeperServerOptions { Snapshots = Path.Combine(Copy, "version-2") }
        );
        ClientState second = await WhileServingAsync(ensemble.ConnectString, Data, first.UseAsync);
        string leader = (await ensemble.LeaderAsync()).DataDirectory;
        await RunAsync("backup \"$file\" --from \"$data\"", ("file", "second"), ("data", leader));
        Assert.Empty(await RunAsync("restore \"$file\" --to \"$copy\" --migration", ("file", "second"), ("copy", Back)));
        ClientState third = await WhileServingAsync("", Back, second.UseAsync);

        Assert.True(first.Token < second.Token && second.Token < third.Token, $"{first.Token}, {second.Token}, {third.Token}");
        Assert.True(third.Token < 1L << 53, "a JSON number is exact only up to 2^53");

        // Without --migration, the same backup brings back no lease.
        string recovered = Path.Combine(_directory, "recovered");
        warnings = await RunAsync("restore \"$file\" --to \"$copy\"", ("file", "second"), ("copy", recovered));
        Assert.Contains("wait for the longest TTL in use", warnings, StringComparison.Ordinal);
        await WhileServingAsync("", recovered, ClientState.TakeAsync);
    }

    private static async Task<ClientState> WhileServingAsync(string zooKeeper, string data, Func<ServiceProcess, Task<ClientState>> call)
    {
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(
            zooKeeper,
            $"--LockService:DataDirectory={data}",
            // The idempotency record of the first start must outlast all later starts.
            "--LockService:IdempotencyRetentionMs=3600000"
        );
        await service.ReadyAsync();
        ClientState belongings = await call(service);
        await service.TerminateAsync();
        Assert.Equal(0, await Eventually.CompletesAsync("the service ends", service.Exited));
        return belongings;
    }

    /// <summary>Runs a command, and asserts that the page contains it verbatim.</summary>
    /// <returns>The command's standard error.</returns>
    private async Task<string> RunAsync(string command, params (string Name, string Value)[] variables)
    {
        string line = File.ReadLines(Repository.File("docs/operations/backup-and-restore.md")).Single(line => line == $"lockctl {command}");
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
        return errors;
    }
}
