using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Leases;

/// <summary>What a caller asks for: a lease on one resource, or on several locks in the order of their names, which is the order of all changes of them.</summary>
internal sealed class LeaseRequest
{
    private readonly LeaseRecord _lease;
    private readonly RecordMark? _key;

    /// <param name="services">Those of all leases.</param>
    /// <param name="kind">The kind of the lease.</param>
    /// <param name="resources">What it is to be on.</param>
    /// <param name="modes">How each is shared.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="record">The record of a request under a key; null for any other.</param>
    internal LeaseRequest(
        LeaseServices services,
        LeaseKind kind,
        IReadOnlyList<LeaseResource> resources,
        IReadOnlyList<LockMode> modes,
        AcquireOptions options,
        OutcomeRecord? record
    )
    {
        (Resources, Options, Record, _key) = (resources, options, record, record?.Mark);
        Node = Lease.NewNode(kind);
        Conversion = options.Converts is { } held ? new Conversion(services, held, modes[0]) : null;
        Modes = modes;
        _lease = new LeaseRecord
        {
            Owner = options.Owner,
            Principal = options.Principal,
            TtlMs = (long)(options.MaxHold < options.Ttl ? options.MaxHold.Value : options.Ttl).TotalMilliseconds,
            MaxHoldMs = (long?)options.MaxHold?.TotalMilliseconds ?? 0,
            DelayMs = (long)options.LockDelay.TotalMilliseconds,
            MinHoldMs = (long)options.MinHold.TotalMilliseconds,
            Permits = options.Permits,
            Metadata = options.Metadata.Count == 0 ? null : options.Metadata,
            Value = options.Value,
            Locks = kind == LeaseKind.MultiLock ? [.. resources.Zip(modes, (one, mode) => new LockMember(one.Name, mode))] : null,
            Since = services.Clock.GetUtcNow(),
            Instance = services.InstanceId,
        };
    }

    internal IReadOnlyList<LeaseResource> Resources { get; }

    internal IReadOnlyList<LockMode> Modes { get; }

    internal AcquireOptions Options { get; }

    internal OutcomeRecord? Record { get; }

    /// <summary>The node that the lease will have; a name for the waiter if it has one already.</summary>
    internal string Node { get; }

    /// <summary>The lease that the caller has already, if it only wants another mode; null if it wants a new one.</summary>
    internal Conversion? Conversion { get; }

    internal Lease Lease => field ??= Conversion?.Lease ?? new(Resources[0], Node);

    /// <summary>The lease's record, or for each further resource one that names the first.</summary>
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

    /// <summary>The caller as it stands in the queue of one of the resources.</summary>
    internal Waiter WaiterAt(int resource, string place) =>
        new()
        {
            Node = Node,
            Place = place,
            Lease = RecordAt(resource),
            Key = _key,
            Priority = Options.Priority,
            IsJoint = Resources.Count > 1 || Conversion is not null,
            Converts = Conversion?.Lease.Node,
        };
}
