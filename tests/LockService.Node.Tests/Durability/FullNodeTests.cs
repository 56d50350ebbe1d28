using System.Diagnostics;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests.Durability;

public sealed class FullNodeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-node-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_full_disk_refuses_what_grows_and_leaves_everything_else_to_old_and_new_clients()
    {
        // Only this process sees the small disk, so that nobody needs to be root.
        const string script = "mount -t tmpfs -o size=40m tmpfs \"$1\" && exec dotnet \"$0\" crowded-disk \"$1\"";
        string[] arguments = ["--map-root-user", "--mount", "sh", "-c", script, typeof(TestProcess).Assembly.Location, _directory];
        using Process process = Process.Start(new ProcessStartInfo("unshare", arguments) { RedirectStandardError = true })!;
        string errors = await Eventually.CompletesAsync(
            "the process ends",
            process.StandardError.ReadToEndAsync(),
            TimeSpan.FromMinutes(3)
        );
        await process.WaitForExitAsync();
        Assert.Equal(("", 0), (errors, process.ExitCode));
    }

    [Fact]
    public async Task Full_memory_refuses_what_grows_and_serves_again_when_something_is_deleted()
    {
        using var node = new ZooKeeperNode(
            new NodeOptions { Port = 0, MaxBytes = 1024 * 1024 },
            TimeProvider.System,
            NullLogger<ZooKeeperNode>.Instance
        );
        await using var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse($"127.0.0.1:{node.Port}") });
        byte[] data = new byte[10_000];
        int created = 0;
        var refusal = await Assert.ThrowsAsync<RequestRefusedException>(async () =>
        {
            for (; created < 1000; created++)
            {
                await client.CreateAsync($"/n{created}", data);
            }
        });

        Assert.Equal(ErrorCode.QuotaExceeded, refusal.Code);
        Assert.InRange(created, 95, 105);
        Assert.Equal(
            ErrorCode.QuotaExceeded,
            (await Assert.ThrowsAsync<RequestRefusedException>(() => client.SetDataAsync("/n0", new byte[100_000], -1))).Code
        );
        Assert.NotNull(await client.GetDataAsync("/n0"));
        await client.SetDataAsync("/n0", data, -1);
        await client.DeleteAsync("/n1");
        await client.CreateAsync("/n1", data);
    }
}
