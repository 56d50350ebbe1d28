using LockService.Recipes;
using LockService.Recipes.Preview.Groups;
using LockService.Simulation.Clients;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// One lifetime of a group member's process. It renews its lease, polls for its assignment, and returns revoked partitions.
/// </summary>
internal sealed class GroupProcess(Cluster cluster, WorkingMember member, GroupProcess.Role role)
{
    private readonly Random _random = cluster.Random;
    private string _leaseId = "";
    private bool _isStopped;
    private int _keys;

    internal int Weight => role.Weight;

    /// <summary>The partitions that the process currently owns.</summary>
    internal IReadOnlyCollection<int> Partitions => [.. member.Work.Keys];

    internal async Task<bool> JoinAsync()
    {
        TimeSpan sent = member.Now;
        var options = new JoinOptions
        {
            Member = role.Member,
            Weight = role.Weight,
            Ttl = role.Ttl,
        };
        Response<MemberLease> response = await AskAsync((service, aborted) => service.Groups.JoinAsync(role.Group, options, aborted));
        if (response.Value is not { } lease)
        {
            return false;
        }

        _leaseId = lease.LeaseId;
        member.Granted(sent, (lease.Ttl + lease.Waited) * (1 - cluster.Drift));
        return true;
    }

    /// <summary>Polls for the assignment up to <paramref name="times"/> times, or until the lease is lost.</summary>
    internal async Task WorkAsync(int times)
    {
        Task renewing = RenewAsync();
        IReadOnlyList<OwnedPartition> released = [];
        long generation = 0;
        for (int i = 0; i < times && !_isStopped; i++)
        {
            bool waits = _random.Next(3) == 0;
            var options = new AssignmentOptions
            {
                Partitions = role.Partitions,
                Released = released,
                After = waits ? generation : null,
                Wait = waits ? TimeSpan.FromMilliseconds(_random.Next(1, 2_000)) : TimeSpan.Zero,
                Key = _random.Next(5) == 0 ? Caller.Key("assignment", $"{_leaseId}/{++_keys}") : null,
            };
            Response<AssignmentResult> response = await AskAsync<AssignmentResult>(
                async (service, aborted) => await service.Groups.AssignAsync(role.Group, _leaseId, options, aborted),
                options.Wait
            );
            TimeSpan pause = TimeSpan.FromMilliseconds(200);
            switch (response.Value)
            {
                case AssignmentResult.Assigned assigned:
                    member.Told(assigned.Generation, assigned.Held.Select(owned => (owned.Partition, owned.FencingToken)));
                    (released, generation) = (assigned.Revoked, assigned.Generation);
                    pause =
                        released.Count > 0 ? TimeSpan.FromMilliseconds(_random.Next(100)) : assigned.PollInterval * _random.NextDouble();
                    break;
                case AssignmentResult.Ended:
                    _isStopped = true;
                    break;
                case AssignmentResult.PartitionCountMismatch mismatch:
                    cluster.Caller.Report($"The number of partitions became {mismatch.Partitions}.");
                    break;
            }

            await Task.Delay(pause, cluster.Outside.Clock);
        }

        _isStopped = true;
        await renewing;
    }

    internal async Task LeaveAsync()
    {
        Crash();
        await AskAsync<object>(async (service, _) => await service.Groups.LeaveAsync(role.Group, _leaseId) ? new object() : null);
    }

    /// <summary>Crashes the process: it stops working without leaving the group.</summary>
    internal void Crash()
    {
        _isStopped = true;
        member.Stop();
    }

    private async Task RenewAsync()
    {
        while (!_isStopped)
        {
            await Task.Delay(role.Ttl / 4, cluster.Outside.Clock);
            if (_isStopped)
            {
                return;
            }

            TimeSpan sent = member.Now;
            ReadOnlyMemory<byte>? data = _random.Next(10) == 0 ? "1"u8.ToArray() : default(ReadOnlyMemory<byte>?);
            Response<MemberLease> response = await AskAsync(
                (service, aborted) => service.Groups.RenewAsync(role.Group, _leaseId, null, data, null, aborted)
            );
            if (response.Value is { } lease && !_isStopped)
            {
                member.Granted(sent, lease.Ttl * (1 - cluster.Drift));
            }

            _isStopped |= response.Status == Response<MemberLease>.Ended;
        }
    }

    private Task<Response<T>> AskAsync<T>(Func<CoordinationInstance, CancellationToken, Task<T?>> call, TimeSpan wait = default)
        where T : class =>
        cluster.Caller.AskAsync(
            _random.Next(cluster.Instances.Length),
            async (service, aborted) =>
                await call(service, aborted) is { } done ? new Response<T>(Response<T>.Ok, done) : new Response<T>(Response<T>.Ended),
            wait
        );

    /// <summary>The member's group, name and settings.</summary>
    internal sealed record Role(string Group, string Member, int Weight, TimeSpan Ttl, int Partitions);
}
