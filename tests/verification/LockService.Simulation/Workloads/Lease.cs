using LockService.Recipes;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Semaphores;

namespace LockService.Simulation.Workloads;

/// <summary>A lease on a lock, on the leadership of an election, or on semaphore permits.</summary>
internal sealed record Lease(string Id, long Token, TimeSpan Ttl, TimeSpan Waited);

/// <summary>The resource that a client requests. Subclasses adapt locks, elections and semaphores to one interface.</summary>
/// <param name="Name">The resource's name.</param>
/// <param name="Shared">Whether other clients may hold the resource at the same time.</param>
internal abstract record Prize(string Name, bool Shared)
{
    /// <summary>How long the resource stays unavailable after the lease expires.</summary>
    internal TimeSpan LockDelay { get; init; }

    /// <summary>The number of semaphore permits, or 0 for other resources.</summary>
    internal int Permits { get; init; }

    /// <returns>
    /// The lease, null if the resource was unavailable, or <see cref="Ended"/> if the lease from an earlier attempt has already ended.
    /// </returns>
    internal abstract Task<Lease?> AcquireAsync(CoordinationInstance service, AcquireOptions options, CancellationToken aborted);

    /// <returns>Null if the lease has ended.</returns>
    internal abstract Task<Lease?> RenewAsync(CoordinationInstance service, string leaseId, TimeSpan? ttl, CancellationToken aborted);

    /// <returns>False if the lease had already ended.</returns>
    internal abstract Task<bool> ReleaseAsync(CoordinationInstance service, string leaseId);

    private protected static Lease Ended { get; } = new("", 0, default, default);

    private protected static Lease Of(LeaseGrant grant) => new(grant.LeaseId, grant.FencingToken, grant.Ttl, grant.Waited);
}

internal sealed record NamedLock(string Name, bool Shared) : Prize(Name, Shared)
{
    internal override async Task<Lease?> AcquireAsync(CoordinationInstance service, AcquireOptions options, CancellationToken aborted) =>
        await service.Locks.AcquireAsync(Name, options with { Mode = Shared ? LockMode.Shared : LockMode.Exclusive }, aborted) switch
        {
            AcquireResult.Granted(var grant) => Of(grant),
            AcquireResult.Held(var state) when state.Holders.Any(holder => holder.FencingToken == 0) => throw new InvalidOperationException(
                $"A rejection shows a holder of {Name} without a fencing token."
            ),
            // Each acquire has an owner of its own, which only its retries share.
            AcquireResult.Held(var state) when state.Holders.Any(holder => holder.Owner == options.Owner) =>
                throw new InvalidOperationException($"The retry of {options.Owner} was rejected although its first attempt holds {Name}."),
            AcquireResult.Held => null,
            _ => Ended,
        };

    /// <summary>Whether the holder renews by sending an acquire with its lease id.</summary>
    internal bool IsReacquired { get; init; }

    internal override async Task<Lease?> RenewAsync(CoordinationInstance service, string leaseId, TimeSpan? ttl, CancellationToken aborted)
    {
        if (!IsReacquired || ttl is null)
        {
            return await service.Locks.RenewAsync(Name, leaseId, ttl, aborted) is { } grant ? Of(grant) : null;
        }

        var again = new AcquireOptions
        {
            LeaseId = leaseId,
            Ttl = ttl.Value,
            Owner = "",
            Mode = Shared ? LockMode.Shared : LockMode.Exclusive,
        };
        return await service.Locks.AcquireAsync(Name, again, aborted) is AcquireResult.Granted(var back) ? Of(back) : null;
    }

    internal override Task<bool> ReleaseAsync(CoordinationInstance service, string leaseId) => service.Locks.ReleaseAsync(Name, leaseId);
}

internal sealed record Lead(string Name) : Prize(Name, false)
{
    internal override async Task<Lease?> AcquireAsync(CoordinationInstance service, AcquireOptions options, CancellationToken aborted)
    {
        var asked = new CampaignOptions
        {
            Candidate = options.Owner,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Key = options.Key,
        };
        return await service.Elections.CampaignAsync(Name, asked, aborted) switch
        {
            CampaignResult.Elected(var lead) => Of(lead),
            CampaignResult.NotElected => null,
            _ => Ended,
        };
    }

    internal override async Task<Lease?> RenewAsync(
        CoordinationInstance service,
        string leaseId,
        TimeSpan? ttl,
        CancellationToken aborted
    ) => await service.Elections.RenewAsync(Name, leaseId, ttl, aborted) is { } lead ? Of(lead) : null;

    internal override Task<bool> ReleaseAsync(CoordinationInstance service, string leaseId) => service.Elections.ResignAsync(Name, leaseId);

    private static Lease Of(Leadership lead) => new(lead.LeaseId, lead.Term, lead.Ttl, lead.Waited);
}

internal sealed record SomePermits(string Name, int Count) : Prize(Name, true)
{
    internal override async Task<Lease?> AcquireAsync(CoordinationInstance service, AcquireOptions options, CancellationToken aborted)
    {
        var asked = new PermitOptions
        {
            Permits = Count,
            Owner = options.Owner,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Key = options.Key,
        };
        return await service.Semaphores.AcquireAsync(Name, asked, aborted) switch
        {
            PermitResult.Granted(var grant) => Of(grant),
            // LimitConflict: the limit may have been lowered below the requested number of permits.
            PermitResult.NoPermits or PermitResult.LimitConflict => null,
            PermitResult.Ended => Ended,
            var other => throw new InvalidOperationException($"Unexpected result for a configured semaphore: {other}."),
        };
    }

    internal override async Task<Lease?> RenewAsync(
        CoordinationInstance service,
        string leaseId,
        TimeSpan? ttl,
        CancellationToken aborted
    ) => await service.Semaphores.RenewAsync(Name, leaseId, ttl, aborted) is { } grant ? Of(grant) : null;

    internal override Task<bool> ReleaseAsync(CoordinationInstance service, string leaseId) =>
        service.Semaphores.ReleaseAsync(Name, leaseId);

    private static Lease Of(PermitGrant grant) => new(grant.LeaseId, grant.FencingToken, grant.Ttl, grant.Waited);
}
