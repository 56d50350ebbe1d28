using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>Reads what is held: the queues of a page, then their leases. What is read together shares requests, so that their number grows with the page.</summary>
internal sealed class LeaseListing(LeaseServices services, LeaseKind kind, bool withWaiters = false)
{
    /// <summary>Queues read further when those of a page are not held, but only waited for.</summary>
    private const int MaxPages = 20;

    /// <summary>Finds what is held, and semaphores that somebody has set, in the order of the names.</summary>
    internal async Task<Page<LockState>> ReadAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        var reader = new LeaseReader(services);
        var held = new List<LockState>();
        string? next = after;
        for (int i = 0; i < MaxPages && next is not null && held.Count < limit; i++)
        {
            Page<(string Name, DocumentNode<LeaseQueue?> Document)> page = await services
                .Of(kind)
                .Queues.ListAsync(new ListPage(prefix, next, limit - held.Count), cancellation)
                .ConfigureAwait(false);
            held.AddRange(
                await reader
                    .DescribeAsync(
                        [
                            .. page
                                .Items.Where(one => one.Document.Content is { Limit: not null } or { Holders: [{ IsDelay: false }, ..] })
                                .Select(one => (services.Of(kind)[one.Name], one.Document.Content!)),
                        ],
                        withWaiters,
                        cancellation
                    )
                    .ConfigureAwait(false)
            );
            next = page.Next;
        }

        return new Page<LockState>(held, next);
    }
}
