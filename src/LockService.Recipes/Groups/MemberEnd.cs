using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>Ends the lease of a group's member: deletes its node, and the one that bears the member's name. Nobody waits for it.</summary>
internal sealed class MemberEnd(LeaseServices services, Lease lease, LeaseRecord record, Ending ending, OutcomeRecord? outcome)
{
    /// <summary>How long a group stays without members: one that is in use is not made anew for everybody who comes.</summary>
    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(10);

    /// <returns>False if the lease had ended before, or has another version: nothing was done.</returns>
    internal async Task<bool> RunAsync(Deadline deadline)
    {
        IReadOnlyList<string> nodes = record.NodesOf(lease.Path);
        BoundKeys? bound = null;
        while (true)
        {
            var unit = new AtomicWrite(lease.Resource.Path);
            bound?.AddTo(unit);
            int before = unit.Operations.Count;
            for (int i = 0; i < nodes.Count; i++)
            {
                EndingNotice.AddDeletion(unit, nodes[i], i == 0 ? ending.Version : -1, ending.Reason);
            }

            outcome?.AddTo(unit, "true"u8);
            CommitResult result = await services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
            if (result.Committed)
            {
                services.Metrics.Ended(lease.Resource.Path, ending, services.Leases.Forget(lease.Path));
                ForgetGroup();
                return true;
            }

            bool isLease = result.FailedIndex >= before && unit.Operations[result.FailedIndex].Path == lease.Path;
            if (result.Part is not null || (isLease && result.Error is ErrorCode.NoNode or ErrorCode.BadVersion))
            {
                _ = result.Error == ErrorCode.NoNode ? services.Leases.Forget(lease.Path) : null;
                return false;
            }

            if (result.Error == ErrorCode.NoNode && result.FailedIndex >= before && nodes.Count > 1)
            {
                // A client removed the other node past the service, or the group with it.
                nodes = [lease.Path];
            }
            else if (result.Error == ErrorCode.NotEmpty || result.FailedIndex < before)
            {
                // Configuration keys go with the lease, or one of them has changed since it was read.
                bound = await BoundKeys.ReadAsync(services, [lease.Path], deadline).ConfigureAwait(false);
            }
            else
            {
                throw new StoreUnavailableException($"ZooKeeper refuses to end the lease: {result.Error}.");
            }
        }
    }

    /// <summary>Removes the group's node if it is empty after a while. ZooKeeper does that too, but only a few in a minute.</summary>
    private void ForgetGroup()
    {
        string group = lease.Resource.Path;
        if (services.LeftGroups.TryAdd(group, true))
        {
            services.Calls.Run(async () =>
            {
                await Task.Delay(s_idleTime, services.Clock, services.Draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                services.LeftGroups.TryRemove(group, out _);
                Stat? present = await services
                    .Store.ReadAsync((client, token) => client.ExistsAsync(group, token), CancellationToken.None)
                    .ConfigureAwait(false);
                if (present is { ChildCount: 0 })
                {
                    await services
                        .Lanes.CommitAsync(new AtomicWrite(group).Delete(group, -1), CancellationToken.None)
                        .ConfigureAwait(false);
                }
            });
        }
    }
}
