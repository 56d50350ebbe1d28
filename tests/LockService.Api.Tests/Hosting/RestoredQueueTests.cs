using LockService.EmbeddedStore;
using LockService.Recipes;
using LockService.Recipes.Queues;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Api.Tests.Hosting;

public sealed class RestoredQueueTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-restore-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Message_enqueued_after_a_restore_does_not_reuse_the_id_of_a_lost_message()
    {
        string original = Path.Combine(_directory, "original");
        await EnqueueAsync(original);
        string backup = StoreBackup.Write([original], Path.Combine(_directory, "backup")).Path;
        string lostId = await EnqueueAsync(original);

        string newId = await EnqueueAsync(StoreBackup.RestoreEmbedded(backup, Path.Combine(_directory, "restored")).Path);

        Assert.NotEqual(lostId, newId);
    }

    /// <summary>Starts an instance on a data directory, enqueues one message, and stops the instance.</summary>
    private static async Task<string> EnqueueAsync(string directory)
    {
        using var store = new EmbeddedServer(new() { Directory = directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
        var options = new CoordinationOptions { InProcess = store.Connect, StoreDeadline = TimeSpan.FromSeconds(20) };
        await using var instance = new Coordination(options, TimeProvider.System, NullLoggerFactory.Instance);
        return Assert.Single(await instance.Queues.EnqueueAsync("q", [new NewMessage("1"u8.ToArray())], null, CancellationToken.None));
    }
}
