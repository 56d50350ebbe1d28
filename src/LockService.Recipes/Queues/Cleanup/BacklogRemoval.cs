using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Cleanup;

/// <summary>
/// Deletes the remaining znodes of a deleted queue, in writes of bounded size. Nothing can be added concurrently, because every write to a
/// queue fails once the queue is deleted. The next sweep finishes an interrupted removal.
/// </summary>
internal sealed class BacklogRemoval(ZnodeStore store, BackgroundWork background)
{
    private const int DeletedAtOnce = 100;

    internal void RunInBackground(QueueTree tree) =>
        background.Start("removing a deleted queue", () => RunAsync(tree, CancellationToken.None));

    internal async Task RunAsync(QueueTree tree, CancellationToken cancellationToken)
    {
        string[] folders = [.. Enum.GetValues<QueueFolder>().Select(tree.Folder), tree.Keys, tree.Groups];
        foreach (string folder in folders)
        {
            foreach (string segment in await ChildrenAsync(folder, cancellationToken))
            {
                string[] children = await ChildrenAsync(segment, cancellationToken);
                foreach (string[] nodes in children.Chunk(DeletedAtOnce))
                {
                    await DeleteAsync(tree, nodes, cancellationToken);
                }

                await DeleteAsync(tree, [segment], cancellationToken);
            }
        }

        await DeleteAsync(tree, [.. folders, tree.Returns, tree.Backlog], cancellationToken);
    }

    private async Task<string[]> ChildrenAsync(string path, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> names = await store.ScanNamesAsync(path, cancellationToken);
        return [.. names.Select(name => $"{path}/{name}")];
    }

    /// <summary>Deletes znodes, skipping each one whose deletion fails.</summary>
    private async Task DeleteAsync(QueueTree tree, string[] paths, CancellationToken cancellationToken)
    {
        while (paths.Length > 0)
        {
            var write = new AtomicWrite(tree.Backlog);
            foreach (string path in paths)
            {
                write.Delete(path, -1);
            }

            CommitResult result = await store.CommitAsync(write, cancellationToken);
            if (result.Committed)
            {
                return;
            }

            paths = [.. paths.Where((_, i) => i != result.FailedIndex)];
        }
    }
}
