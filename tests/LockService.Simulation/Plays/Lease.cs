using LockService.Recipes;

namespace LockService.Simulation.Plays;

/// <summary>A lease on a lock, on several, on the lead, or on permits.</summary>
internal sealed record Lease(string Id, long Token, TimeSpan Ttl, TimeSpan Waited)
{
    /// <summary>Of a pool, which members it is for.</summary>
    internal IReadOnlyList<string> Members { get; init; } = [];
}

/// <summary>What callers contend for, each kind through its own part of the API.</summary>
/// <param name="Locks">The names that the histories know, and whether each is shared.</param>
internal abstract record Prize(IReadOnlyList<(string Name, bool Shared)> Locks)
{
    /// <summary>How long it stays closed after a lease that its holder did not end.</summary>
    internal TimeSpan LockDelay { get; init; }

    /// <summary>How long after its grant nobody else gets it, although it was released.</summary>
    internal TimeSpan MinHold { get; init; }

    /// <summary>How many permits it is; 0 if it is none.</summary>
    internal int Permits { get; init; }

    /// <returns>Null if it was held; a lease without an id if an earlier one has ended.</returns>
    internal abstract Task<Lease?> AcquireAsync(Coordination service, AcquireOptions options, CancellationToken aborted);

    /// <returns>Null if the lease has ended.</returns>
    internal abstract Task<Lease?> RenewAsync(
        Coordination service,
        string leaseId,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken aborted
    );

    /// <returns>False if the lease had ended.</returns>
    internal abstract Task<bool> ReleaseAsync(Coordination service, string leaseId, KeyedRequest? key);

    private protected static Lease Ended { get; } = new("", 0, default, default);

    private protected static Lease Of(LockGrant grant) => new(grant.LeaseId, grant.FencingToken, grant.Ttl, grant.Waited);
}

internal sealed record SingleLock(string Name, bool Shared) : Prize([(Name, Shared)])
{
    internal override async Task<Lease?> AcquireAsync(Coordination service, AcquireOptions options, CancellationToken aborted) =>
        await service
            .Locks.AcquireAsync(Name, options with { Mode = Shared ? LockMode.Shared : LockMode.Exclusive }, aborted)
            .ConfigureAwait(false) switch
        {
            AcquireResult.Granted(var grant) => Of(grant),
            AcquireResult.Held => null,
            _ => Ended,
        };

    /// <summary>Whether its holder acquires it again instead of renewing its lease.</summary>
    internal bool IsReacquired { get; init; }

    internal override async Task<Lease?> RenewAsync(
        Coordination service,
        string leaseId,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken aborted
    )
    {
        if (!IsReacquired || ttl is null)
        {
            return await service.Locks.RenewAsync(Name, leaseId, ttl, key, aborted).ConfigureAwait(false) is { } grant ? Of(grant) : null;
        }

        var again = new AcquireOptions
        {
            LeaseId = leaseId,
            Ttl = ttl.Value,
            Key = key,
            Owner = "",
            Mode = Shared ? LockMode.Shared : LockMode.Exclusive,
        };
        return await service.Locks.AcquireAsync(Name, again, aborted).ConfigureAwait(false) is AcquireResult.Granted(var back)
            ? Of(back)
            : null;
    }

    internal override Task<bool> ReleaseAsync(Coordination service, string leaseId, KeyedRequest? key) =>
        service.Locks.ReleaseAsync(Name, leaseId, key);
}

internal sealed record SeveralLocks(IReadOnlyList<(string Name, bool Shared)> Locks) : Prize(Locks)
{
    internal override async Task<Lease?> AcquireAsync(Coordination service, AcquireOptions options, CancellationToken aborted)
    {
        LockMember[] members = [.. Locks.Select(one => new LockMember(one.Name, one.Shared ? LockMode.Shared : LockMode.Exclusive))];
        return await service.MultiLocks.AcquireAsync(members, options, aborted).ConfigureAwait(false) switch
        {
            AcquireResult.Granted(var grant) => Of(grant),
            AcquireResult.Held => null,
            _ => Ended,
        };
    }

    internal override async Task<Lease?> RenewAsync(
        Coordination service,
        string leaseId,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken aborted
    ) => await service.MultiLocks.RenewAsync(leaseId, ttl, key, aborted).ConfigureAwait(false) is { } grant ? Of(grant) : null;

    internal override Task<bool> ReleaseAsync(Coordination service, string leaseId, KeyedRequest? key) =>
        service.MultiLocks.ReleaseAsync(leaseId, key);
}

/// <param name="Name">The election.</param>
/// <param name="Successor">Names the candidate in whose favour a leader resigns; null for nobody.</param>
internal sealed record Lead(string Name, Func<string?> Successor) : Prize([(Name, false)])
{
    internal override async Task<Lease?> AcquireAsync(Coordination service, AcquireOptions options, CancellationToken aborted)
    {
        var asked = new CampaignOptions
        {
            Candidate = options.Owner,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Priority = options.Priority,
            Key = options.Key,
        };
        return await service.Elections.CampaignAsync(Name, asked, aborted).ConfigureAwait(false) switch
        {
            CampaignResult.Elected(var lead) => Of(lead),
            CampaignResult.NotElected => null,
            _ => Ended,
        };
    }

    internal override async Task<Lease?> RenewAsync(
        Coordination service,
        string leaseId,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken aborted
    ) => await service.Elections.RenewAsync(Name, leaseId, ttl, key, aborted).ConfigureAwait(false) is { } lead ? Of(lead) : null;

    internal override Task<bool> ReleaseAsync(Coordination service, string leaseId, KeyedRequest? key) =>
        service.Elections.ResignAsync(Name, leaseId, Successor(), key);

    private static Lease Of(Leadership lead) => new(lead.LeaseId, lead.Term, lead.Ttl, lead.Waited);
}

internal sealed record SomePermits(string Name, int Count) : Prize([(Name, true)])
{
    internal override async Task<Lease?> AcquireAsync(Coordination service, AcquireOptions options, CancellationToken aborted)
    {
        var asked = new PermitOptions
        {
            Permits = Count,
            Owner = options.Owner,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Priority = options.Priority,
            Key = options.Key,
        };
        return await service.Semaphores.AcquireAsync(Name, asked, aborted).ConfigureAwait(false) switch
        {
            PermitResult.Granted(var grant) => Of(grant),
            // There may be fewer now than it wants.
            PermitResult.NoPermits or PermitResult.Misfit => null,
            PermitResult.Ended => Ended,
            var other => throw new InvalidOperationException($"A semaphore that was set is told as {other}."),
        };
    }

    internal override async Task<Lease?> RenewAsync(
        Coordination service,
        string leaseId,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken aborted
    ) => await service.Semaphores.RenewAsync(Name, leaseId, ttl, key, aborted).ConfigureAwait(false) is { } grant ? Of(grant) : null;

    internal override Task<bool> ReleaseAsync(Coordination service, string leaseId, KeyedRequest? key) =>
        service.Semaphores.ReleaseAsync(Name, leaseId, key);

    private static Lease Of(PermitGrant grant) =>
        new(grant.LeaseId, grant.FencingToken, grant.Ttl, grant.Waited) { Members = grant.Members ?? [] };
}
