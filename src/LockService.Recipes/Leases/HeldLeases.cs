using System.Diagnostics;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Leases;

/// <summary>
/// What callers ask for, whatever they contend for: a lease, its renewal, its end. Each may come under a key; a repetition finds what was done, and makes
/// the answer true again.
/// </summary>
internal sealed class HeldLeases(LeaseServices services, LeaseKind kind)
{
    /// <summary>Stands for what a release of an ordinary lease need not know.</summary>
    private static readonly LeaseRecord s_any = new() { Owner = "", Instance = "" };

    /// <summary>The resource of a name.</summary>
    internal LeaseResource Resource(string name)
    {
        ResourceName.ThrowIfInvalid(name);
        return new LeaseResource(services.Options.Root, kind, name);
    }

    /// <summary>A lease, if the text can be the id of one of this kind; null if it cannot.</summary>
    internal Lease? Find(string leaseId)
    {
        ArgumentNullException.ThrowIfNull(leaseId);
        return Lease.Parse(services.Options.Root, leaseId) is { } lease && lease.Resource.Kind == kind ? lease : null;
    }

    /// <summary>The same, if it can be a lease on this resource.</summary>
    internal Lease? Find(string name, string leaseId)
    {
        ResourceName.ThrowIfInvalid(name);
        return Find(leaseId) is { } lease && lease.Resource.Name == name ? lease : null;
    }

    internal Task<AcquireResult> AcquireAsync(string name, LockMode mode, AcquireOptions options, CancellationToken cancellation) =>
        AcquireAsync([Resource(name)], [mode], options, cancellation);

    /// <param name="resources">In the order of their names.</param>
    /// <param name="modes">How each is shared.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellation">The caller has left.</param>
    internal Task<AcquireResult> AcquireAsync(
        IReadOnlyList<LeaseResource> resources,
        IReadOnlyList<LockMode> modes,
        AcquireOptions options,
        CancellationToken cancellation
    )
    {
        long arrived = services.Clock.GetTimestamp();
        return services.Keyed.RunAsync<AcquireResult>(
            options.Key,
            (record, _) => AcquireAsync(resources, modes, options, record, arrived, cancellation),
            async (outcome, deadline) =>
                await ExtendAsync(outcome, services.Clock.GetElapsedTime(arrived), deadline).ConfigureAwait(false) is { } grant
                    ? (new AcquireResult.Granted(grant), true)
                    : (new AcquireResult.Ended(), false)
        );
    }

    /// <returns>Null if the lease has ended, or never was.</returns>
    internal Task<LockGrant?> RenewAsync(Lease? lease, RenewTerms terms, KeyedRequest? key, CancellationToken cancellation)
    {
        AcquireOptions.ThrowIfInvalidTtl(terms.Ttl ?? TimeSpan.FromSeconds(30));
        return GrantAsync(key, (record, deadline) =>
            lease is null ? Task.FromResult<LockGrant?>(null) : new Renewal(services, lease, terms, record).RunAsync(deadline, cancellation)
        );
    }

    /// <summary>Renews the lease of a holder that asks for it once more, never to less than it has.</summary>
    internal async Task<AcquireResult> TakeAgainAsync(Lease? lease, TimeSpan? ttl, KeyedRequest? key, CancellationToken cancellation) =>
        await RenewAsync(lease, new RenewTerms(ttl, MayShorten: false) { IsTakenAgain = true }, key, cancellation).ConfigureAwait(false)
            is { } grant
            ? new AcquireResult.Granted(grant)
            : new AcquireResult.Ended();

    /// <summary>Grants a lease, or a longer one, that needs no waiting.</summary>
    /// <returns>Null if there is none to be granted, or if it was granted to an earlier request under the same key, and has ended.</returns>
    internal Task<LockGrant?> GrantAsync(KeyedRequest? key, Func<OutcomeRecord?, Deadline, Task<LockGrant?>> grant) =>
        services.Keyed.RunAsync(key, grant, async (outcome, deadline) =>
            await ExtendAsync(outcome, waited: TimeSpan.Zero, deadline).ConfigureAwait(false) is { } again ? (again, true) : (null, false)
        );

    /// <returns>False if the lease had ended before, or never was.</returns>
    internal Task<bool> ReleaseAsync(Lease? lease, KeyedRequest? key, Func<LeaseQueue, LeaseQueue>? prefer = null, bool reopens = false) =>
        services.Keyed.RunAsync(
            key?.Ending(),
            async (record, deadline) =>
                lease is not null
                && await FindAsync(lease, deadline).ConfigureAwait(false) is { } held
                && await services
                    .EndAsync(lease, held, new Ending(lease.Node) { Reopens = reopens }, deadline, record, prefer)
                    .ConfigureAwait(false),
            _ => true
        );

    /// <summary>Ends all present leases on a resource. Goes on after the caller has left.</summary>
    internal Task ForceReleaseAsync(string name, ForceReleaseOptions options)
    {
        LeaseResource resource = Resource(name);
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return services.Keyed.RunAsync(
            options.Key?.Ending(),
            async (record, deadline) =>
            {
                await new ForceRelease(services, resource, options, record).RunAsync(deadline).ConfigureAwait(false);
                return true;
            },
            _ => true
        );
    }

    private async Task<AcquireResult> AcquireAsync(
        IReadOnlyList<LeaseResource> resources,
        IReadOnlyList<LockMode> modes,
        AcquireOptions options,
        OutcomeRecord? record,
        long arrived,
        CancellationToken cancellation
    )
    {
        bool isNative = resources.Any(one => services.NativeOf(one) is not null);
        var request = new LeaseRequest(services, kind, resources, modes, options, isNative ? null : record);
        if (isNative && request.Conversion is not null)
        {
            // Its contender cannot change its mode without giving up its place.
            return new AcquireResult.ConversionConflict();
        }

        if (options.MinHold > TimeSpan.Zero)
        {
            await services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        }

        if (request.Conversion is null)
        {
            services.LeaseShares.RequireRoom(request.Options.Principal);
            // Its end may leave a record.
            await services.Shares.RequireRoomAsync(StoreAccount.Current, isNew: false).ConfigureAwait(false);
        }

        using Activity? activity = Tracing.Start("acquire");
        activity?.SetTag("kind", kind.Folder);
        var acquisition = new Acquisition(services, request, arrived);
        AcquireResult? result = null;
        try
        {
            AcquireResult here = await acquisition.RunAsync(cancellation).ConfigureAwait(false);
            return result =
                isNative && here is AcquireResult.Granted(var grant)
                    ? await new NativeTurn(services, request, record, arrived).TakeAsync(grant, cancellation).ConfigureAwait(false)
                    : here;
        }
        finally
        {
            services.Metrics.Answered(request, result, services.Clock.GetElapsedTime(arrived), acquisition.HasQueued);
            activity?.SetTag("outcome", result?.GetType().Name);
        }
    }

    /// <summary>Answers a repeated request: its holder counts the lease from the repetition, so that it begins anew. They may have got the first answer, too.</summary>
    private Task<LockGrant?> ExtendAsync(StoredOutcome outcome, TimeSpan waited, Deadline deadline)
    {
        LeaseOutcome told = LeaseOutcome.Parse(outcome.Json);
        Lease lease = Lease.Parse(services.Options.Root, told.LeaseId)!;
        var terms = new RenewTerms(TimeSpan.FromMilliseconds(told.TtlMs), MayShorten: false, waited);
        return new Renewal(services, lease, terms, record: null).RunAsync(deadline, CancellationToken.None);
    }

    /// <summary>What is in the node of a lease, which need not be read if this instance knows it or nothing in it matters; null if it has ended.</summary>
    private async Task<LeaseRecord?> FindAsync(Lease lease, Deadline deadline) =>
        services.Leases.Known(lease.Path) is (_, HeldLease known) ? known.Record
        : !lease.IsOfSeveralLocks && lease.Resource.Kind != LeaseKind.Group ? s_any
        : (await new LeaseReader(services).FindAsync([lease], deadline).ConfigureAwait(false))[0]?.Held.Record;
}
