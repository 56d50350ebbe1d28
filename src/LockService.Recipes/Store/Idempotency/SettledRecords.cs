using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Idempotency;

/// <summary>Removes records whose requests nobody will repeat, long before the <see cref="RecordSweeper"/> would.</summary>
internal sealed class SettledRecords(RecipeServices services)
{
    /// <summary>Records removed at once.</summary>
    private const int Chunk = 100;

    private readonly string _parent = IdempotentRequests.PathOf(services.Options.Root);

    /// <summary>Removes records; those that are not there do not matter.</summary>
    /// <param name="principal">Whose they are.</param>
    /// <param name="signed">What that one was told of them.</param>
    /// <param name="cancellation">Stops before the next part.</param>
    /// <returns>The places in the list of those that are not the principal's. If there is any, nothing is removed.</returns>
    internal async Task<IReadOnlyList<int>> RemoveAsync(string? principal, IReadOnlyList<string> signed, CancellationToken cancellation)
    {
        await services.Keyed.Signer.PrepareAsync(anew: false, cancellation).ConfigureAwait(false);
        string?[] names = [.. signed.Select(one => services.Keyed.Signer.Verify(principal, one))];
        int[] others = [.. names.Index().Where(one => one.Item is null).Select(one => one.Index)];
        if (others.Length > 0)
        {
            return others;
        }

        foreach (
            string[] paths in names
                .Distinct()
                .Select(name => $"{_parent}/{name![..KeyedRequest.ShardCharacters]}/{name[KeyedRequest.ShardCharacters..]}")
                .Chunk(Chunk)
        )
        {
            CommitResult result = await RemoveAsync(paths, cancellation).ConfigureAwait(false);
            if (result.Error == ErrorCode.NoNode)
            {
                // Some had been removed before. If others go meanwhile, the sweeper meets the rest.
                var reading = new ReadBatch();
                Array.ForEach(paths, path => reading.GetData(path));
                ReadBatchResult read = await services
                    .Store.ReadAsync((client, token) => client.ReadAsync(reading, token), cancellation)
                    .ConfigureAwait(false);
                string[] left = [.. paths.Where((_, i) => read.Data(i) is not null)];
                if (left.Length > 0)
                {
                    await RemoveAsync(left, cancellation).ConfigureAwait(false);
                }
            }
        }

        return [];
    }

    private Task<CommitResult> RemoveAsync(string[] paths, CancellationToken cancellation) =>
        services.Lanes.CommitAsync(paths.Aggregate(new AtomicWrite(_parent), (unit, path) => unit.Delete(path, -1)), cancellation);
}
