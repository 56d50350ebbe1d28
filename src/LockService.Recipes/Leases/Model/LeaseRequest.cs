using LockService.Recipes.Store.Idempotency;
using LockService.Recipes.Store.Instances;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// An immutable acquire request for one resource or for several locks. Several locks are sorted by name, which is the order in which every
/// transaction takes them.
/// </summary>
internal sealed record LeaseRequest
{
    private readonly LeaseRecord _lease;

    internal LeaseRequest(
        InstanceLifetime lifetime,
        TimeProvider clock,
        IReadOnlyList<LeaseResource> resources,
        IReadOnlyList<LockMode> modes,
        AcquireOptions options,
        IdempotencyRecord? record,
        Conversion? conversion = null
    )
    {
        LeaseKind kind = resources[0].Kind;
        Resources = resources;
        Options = options;
        Record = record;
        Key = record?.Defer();
        Node = Lease.NewNode(kind);
        Conversion = conversion;
        Modes = modes;
        _lease = new LeaseRecord
        {
            Owner = options.Owner,
            Principal = options.Principal,
            Account = StoreAccount.CurrentId,
            TtlMs = (long)(options.MaxHold < options.Ttl ? options.MaxHold.Value : options.Ttl).TotalMilliseconds,
            MaxHoldMs = (long?)options.MaxHold?.TotalMilliseconds ?? 0,
            DelayMs = (long)options.LockDelay.TotalMilliseconds,
            MinHoldMs = (long)options.MinHold.TotalMilliseconds,
            Permits = options.Permits,
            Metadata = options.Metadata.Count == 0 ? null : options.Metadata,
            Value = options.Value,
            Locks = kind == LeaseKind.MultiLock ? [.. resources.Zip(modes, (resource, mode) => new LockMember(resource.Name, mode))] : null,
            Since = clock.GetUtcNow(),
            Instance = lifetime.Id,
        };
    }

    internal IReadOnlyList<LeaseResource> Resources { get; }

    internal IReadOnlyList<LockMode> Modes { get; }

    internal AcquireOptions Options { get; }

    internal IdempotencyRecord? Record { get; private init; }

    internal bool MayWait => Options.Wait > TimeSpan.Zero;

    /// <summary>
    /// The name of the future lease's znode, which also identifies the waiter in the queues. A conversion keeps its existing lease znode,
    /// so for a conversion this name identifies only the waiter.
    /// </summary>
    internal string Node { get; }

    /// <summary>Set if the request converts an existing lease to another mode.</summary>
    internal Conversion? Conversion { get; }

    internal Lease Lease => field ??= Conversion?.Lease ?? new(Resources[0], Node);

    private DeferredRecord? Key { get; init; }

    /// <summary>Returns the same request, but its grant does not create the idempotency record.</summary>
    internal LeaseRequest WithoutRecord() => this with { Record = null, Key = null };

    /// <summary>
    /// The content of the lease's znode under one of the resources: the primary znode for index 0, otherwise a secondary one.
    /// </summary>
    internal LeaseRecord RecordAt(int resource) =>
        resource == 0
            ? _lease with
            {
                Mode = Modes[0],
            }
            : _lease with
            {
                Mode = Modes[resource],
                TtlMs = 0,
                Primary = Resources[0].Name,
                Locks = null,
            };

    /// <summary>Whether the request is a conversion whose lease already has the wanted mode, for example through an earlier attempt.</summary>
    internal bool IsConvertedIn(LeaseDocument document) =>
        Conversion is not null && document.HolderOf(Conversion.Lease.Node)?.Mode == Modes[0];

    /// <summary>The request's entry in the queue of one of its resources.</summary>
    internal Waiter WaiterAt(int resource, string session) =>
        new()
        {
            Node = Node,
            Session = session,
            Lease = RecordAt(resource),
            Key = Key,
            Priority = Options.Priority,
            MustClaim = Resources.Count > 1 || Conversion is not null,
            Converts = Conversion?.Lease.Node,
        };
}
