using System.Runtime.CompilerServices;
using LockService.Recipes.Engine.Feeds;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Locks;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// Groups: who is there, as long as it renews its lease, and who does what. The members can share work that is divided into partitions: each partition is one
/// member's at a time, for members that count their leases from the moment they sent the request, and has a fencing token for all others.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/groups/&lt;name&gt;/                     container; data = "group", and who works on what (<see cref="PartitionAssignment"/>)
///     &lt;member&gt;=                          what others see of a member, and which lease it has
///     &lt;lease&gt;                          the lease, like that of a lock
/// </code>
/// 1. Joining creates a member's two nodes, leaving or the end of the lease deletes them, each in one transaction. So two members never have one name.
/// 2. A member that joins again gets a new lease. The transaction ends the former one, and nobody sees the member leave.
/// 3. A member that asks for its work gets what is free, up to its part, and is told what to give up. That is free when it has sent it back, or when there
/// is no member of its name any more.
/// 4. One who waits looks again whenever something has happened in the directory.
/// <para>Lost connection, expired session and cancelled callers are as with <see cref="LockRecipe"/>: leases outlive instances. What a member was assigned in an
/// answer that was lost it is told by the next one.</para>
/// <para>It does not promise that the former self of a member that joined again has stopped; nor that partitions are worked on whose members renew
/// their leases and do not ask.</para>
/// </remarks>
public sealed class GroupRecipe
{
    /// <summary>The most members of a group.</summary>
    public const int MaxMembers = 1_000;

    /// <summary>The most partitions of a group's work.</summary>
    public const int MaxPartitions = 4_096;

    /// <summary>The most bytes of a member's data as JSON in UTF-8.</summary>
    public const int MaxDataBytes = 4_096;

    /// <summary>Members of each group that a list describes.</summary>
    private const int MaxListed = 100;

    /// <summary>Groups of a list that are looked into together.</summary>
    private const int GroupsAtOnce = 32;

    private readonly GroupJoinFactory _joins;
    private readonly LeaseObserver _observer;
    private readonly OverdueLeases _overdue;
    private readonly StoreReader _store;
    private readonly BatchedReads _reads;
    private readonly CommitPipelines _pipelines;
    private readonly CoordinationOptions _options;
    private readonly TimeProvider _clock;
    private readonly LeaseCommands _leases;
    private readonly GroupReader _reader;
    private readonly GroupStateReads _stateReads;
    private readonly FeedRegistry<GroupEvent> _feeds;
    private readonly Assignments _assignments;

    internal GroupRecipe(
        LeaseCommandsFactory commandsFactory,
        GroupJoinFactory joins,
        LeaseObserver observer,
        OverdueLeases overdue,
        StoreReader store,
        BatchedReads reads,
        CommitPipelines pipelines,
        CoordinationOptions options,
        TimeProvider clock,
        GroupReader reader,
        GroupStateReads stateReads,
        Assignments assignments,
        FeedRegistry<GroupEvent> feeds
    )
    {
        _joins = joins;
        _observer = observer;
        _overdue = overdue;
        _store = store;
        _reads = reads;
        _pipelines = pipelines;
        _options = options;
        _clock = clock;
        _leases = commandsFactory.Create(LeaseKind.Group);
        _reader = reader;
        _stateReads = stateReads;
        _assignments = assignments;
        _feeds = feeds;
    }

    /// <summary>Makes the caller a member. If it is one already, from before its restart, that self's lease ends, and all else stays.</summary>
    /// <param name="name">The group; see <see cref="ResourceName"/>.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellationToken">Gives up waiting for the answer; the caller may be a member all the same, until the lease ends.</param>
    /// <returns>The lease; null if an earlier request under the same key joined, and that lease has ended.</returns>
    /// <exception cref="GroupFullException">There are <see cref="MaxMembers"/> members. Nothing was done.</exception>
    /// <exception cref="NameTakenException">There is a member of this name whose place the caller may not take. Nothing was done.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <inheritdoc cref="LockRecipe.RenewAsync" path="/exception"/>
    public async Task<MemberLease?> JoinAsync(string name, JoinOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        LeaseResource group = _leases.Resource(name);
        LockGrant? grant = await _leases.GrantAsync(options.Key, (record, deadline) =>
            _joins.Create(group, options, record).RunAsync(deadline, cancellationToken)
        );
        return grant is null ? null : MemberLease.Of(grant, Roster.GenerationOf(grant.FencingToken, hasMembers: true));
    }

    /// <summary>Renews a member's lease: it lasts its TTL from the moment this request was sent, at least.</summary>
    /// <param name="name">The group.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="ttl">A new TTL, 500 ms to 24 h; null keeps the present one.</param>
    /// <param name="data">What others are to see from now on: any JSON, <see cref="MaxDataBytes"/> at most; null for what they see now.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellationToken">Gives up waiting for the answer.</param>
    /// <returns>The lease, or null if it has ended, was given back, or never was.</returns>
    /// <inheritdoc cref="LockRecipe.RenewAsync" path="/exception"/>
    public async Task<MemberLease?> RenewAsync(
        string name,
        string leaseId,
        TimeSpan? ttl,
        ReadOnlyMemory<byte>? data,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        Lease? lease = _leases.Find(name, leaseId);
        var terms = new RenewTerms(ttl, MayShorten: true);
        if (lease is not null && data is { } seen)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(seen.Length, MaxDataBytes, nameof(data));
            if (await _reader.FindAsync(lease, cancellationToken) is var (member, record))
            {
                terms = terms with { Along = unit => record.AddDataUpdate(unit, lease.Resource, member, GroupState.ToText(seen)) };
            }
            else
            {
                lease = null;
            }
        }

        LockGrant? grant = await _leases.RenewAsync(lease, terms, key, cancellationToken);
        return grant is null ? null : MemberLease.Of(grant, await ReadGenerationAsync(grant));
    }

    /// <summary>Ends a member's lease. Goes on after the caller has left.</summary>
    /// <param name="name">The group.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="key">Under which key the request may be repeated; null for none. A repetition is told that it was done, too.</param>
    /// <returns>False if it had ended before, or never was.</returns>
    /// <inheritdoc cref="LockRecipe.RenewAsync" path="/exception"/>
    public Task<bool> LeaveAsync(string name, string leaseId, KeyedRequest? key) => _leases.ReleaseAsync(_leases.Find(name, leaseId), key);

    /// <summary>Ends the lease of the member that has a name, who learns it when they renew. Goes on after the caller has left.</summary>
    /// <param name="name">The group.</param>
    /// <param name="member">The member.</param>
    /// <param name="key">Under which key the request may be repeated; null for none. A repetition is told that it was done, too.</param>
    /// <returns>False if there is no such member.</returns>
    /// <inheritdoc cref="LockRecipe.RenewAsync" path="/exception"/>
    public async Task<bool> RemoveAsync(string name, string member, KeyedRequest? key)
    {
        LeaseResource group = _leases.Resource(name);
        ResourceName.ThrowIfInvalid(member);
        Deadline deadline = _pipelines.NewDeadline();
        for (Lease? ended = null; !deadline.HasPassed(_clock); )
        {
            NodeData?[] nodes = await _store.ReadAsync(
                (client, token) => _reads.GetDataAsync(client, [group.Child(MemberRecord.NodeOf(member))], latest: true, token),
                deadline
            );
            Lease? lease =
                nodes[0] is { } node && MemberRecord.Parse(node.Data) is { } record && record.Lease != ended?.Node
                    ? new Lease(group, record.Lease)
                    : null;
            bool isRemoved = await _leases.ReleaseAsync(lease, key);
            if (isRemoved || lease is null)
            {
                return isRemoved;
            }

            // It may have joined again meanwhile: then it was there all the time.
            ended = lease;
        }

        throw StoreUnavailableException.Overtaken();
    }

    /// <summary>Reads the members, at once or when something is so. Reflects every change acknowledged before the call.</summary>
    /// <param name="name">The group.</param>
    /// <param name="condition">What to wait for, and for how long.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The group as it is, be it as wanted or not.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many listeners as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public Task<GroupState> GetAsync(string name, GroupCondition condition, CancellationToken cancellationToken)
    {
        LeaseResource group = _leases.Resource(name);
        ArgumentNullException.ThrowIfNull(condition);
        return _feeds.WaitUntilAsync(
            group.Path,
            () => new MemberFeed(_observer, _clock, group),
            token => ReadAsync(group, token),
            condition.Holds,
            condition.Wait,
            cancellationToken
        );
    }

    /// <summary>Tells a member what to work on, and takes back what it has given up. Does not renew its lease.</summary>
    /// <param name="name">The group.</param>
    /// <param name="leaseId">The member's lease.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellationToken">Gives up; what the member gave up counts all the same.</param>
    /// <exception cref="TooManyWaitersException">This instance serves as many listeners as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <inheritdoc cref="LockRecipe.RenewAsync" path="/exception"/>
    public async Task<AssignmentResult> AssignAsync(
        string name,
        string leaseId,
        AssignmentOptions options,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return _leases.Find(name, leaseId) is { } lease
            ? await _assignments.ServeAsync(lease, options, cancellationToken)
            : new AssignmentResult.Ended();
    }

    /// <summary>Lists groups that have members, by name, in ordinal order, each with its first 100 members.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="ListPage.MaxLimit"/> groups at most.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public Task<Page<GroupState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var page = new ListPage(prefix, after, limit);
        return _store.ReadAsync(
            (client, token) =>
                page.ReadAsync(
                    _reads,
                    client,
                    LeaseResource.Parent(_options.Root, LeaseKind.Group),
                    names => FindAsync(client, names, token),
                    group => group.Name,
                    token
                ),
            cancellationToken
        );
    }

    /// <summary>Opens a stream of what happens in the group; dispose it to stop.</summary>
    /// <param name="name">The group.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<GroupEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellationToken)
    {
        LeaseResource group = _leases.Resource(name);
        return new Subscription<GroupEvent>(
            await _feeds.ListenAsync(group.Path, () => new MemberFeed(_observer, _clock, group), cancellationToken),
            async token => new GroupEvent(GroupEventType.Resync, name) { State = await GetAsync(name, new GroupCondition(), token) },
            lastEventId
        );
    }

    private async Task<GroupState> ReadAsync(LeaseResource group, CancellationToken cancellationToken)
    {
        GroupState state = await _stateReads.ReadAsync(group, cancellationToken);
        bool hasChanged = await _overdue.TryExpireAsync(state.LeasePaths, cancellationToken);
        return hasChanged ? await _stateReads.ReadAsync(group, cancellationToken) : state;
    }

    private async IAsyncEnumerable<GroupState> FindAsync(
        ZooKeeperClient client,
        string[] names,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        foreach (string[] some in names.Chunk(GroupsAtOnce))
        {
            GroupState[] groups = await Task.WhenAll(
                some.Select(name => _reader.ReadAsync(client, _leases.Resource(name), MaxListed, cancellationToken))
            );
            foreach (GroupState group in groups.Where(group => group.Members.Count > 0))
            {
                yield return group;
            }
        }
    }

    private async Task<long> ReadGenerationAsync(LockGrant grant)
    {
        string path = _leases.Resource(grant.Name).Path;
        try
        {
            Stat? group = await _store.ReadAsync(
                (client, token) => StoreReader.GetLatestStatAsync(client, path, token),
                CancellationToken.None
            );
            return group is { } now ? Roster.GenerationOf(now) : Roster.GenerationOf(grant.FencingToken, hasMembers: true);
        }
        catch (StoreUnavailableException e)
        {
            // That would say that nothing was done.
            throw new EffectUnknownException("The lease was renewed, but the group could not be read.", e);
        }
    }
}

/// <summary>What somebody asks for who joins a group.</summary>
public sealed record JoinOptions
{
    /// <summary>The member's name; see <see cref="ResourceName"/>. A process that restarts keeps it.</summary>
    public required string Member { get; init; }

    /// <summary>Who the caller has proved to be, which its lease keeps. Default null: nobody has to say who they are.</summary>
    public string? Principal { get; init; }

    /// <summary>Tells whether the caller may take the place of a member of its name that this principal, or nobody known, has made one. Default: of any.</summary>
    public Func<string?, bool> MayReplace { get; init; } = _ => true;

    /// <summary>What all can see of the member: any JSON, <see cref="GroupRecipe.MaxDataBytes"/> at most. Default null.</summary>
    public ReadOnlyMemory<byte> Data { get; init; } = "null"u8.ToArray();

    /// <summary>How much of the work the member gets, compared with others. Default 1, range 1 to 1,000.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>
    /// The lease. Default 30 s, range 500 ms to 24 h. Short: a pause makes the member leave. Long: after a crash its work waits for as long.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Under which key the request may be repeated. Default none. A repetition is told of the same lease, made to last as if it were new.</summary>
    public KeyedRequest? Key { get; init; }

    internal void ThrowIfInvalid()
    {
        ResourceName.ThrowIfInvalid(Member);
        AcquireOptions.ThrowIfInvalidTtl(Ttl);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Data.Length, GroupRecipe.MaxDataBytes);
        ArgumentOutOfRangeException.ThrowIfLessThan(Weight, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Weight, 1_000);
    }
}

/// <summary>What a reader of a group waits for; nothing by default.</summary>
/// <param name="Members">How many members there must be at least; null if that does not matter.</param>
/// <param name="After">The generation that the group's must be above; null if that does not matter.</param>
/// <param name="Wait">How long to wait for that.</param>
public sealed record GroupCondition(int? Members = null, long? After = null, TimeSpan Wait = default)
{
    internal bool Holds(GroupState state) => state.Members.Count >= (Members ?? 0) && (After is not { } known || HasChanged(state, known));

    /// <summary>
    /// Whether something has happened since that generation. The number of a forgotten group rises with those of others; but where nobody was when the reader
    /// last looked, and nobody is now, nothing has happened.
    /// </summary>
    private static bool HasChanged(GroupState state, long known) => state.Generation > known && !(state.IsForgotten && known % 2 == 0);
}

/// <summary>A member's lease.</summary>
/// <param name="Name">The group.</param>
/// <param name="Member">The member's name.</param>
/// <param name="Generation">That of the group: rises with every change of its members.</param>
/// <param name="LeaseId">The secret that renews and gives back the lease.</param>
/// <param name="FencingToken">Rises with everybody who joins the group.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent that granted or renewed it, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">Time from the call to the sending of the grant to ZooKeeper; zero for a renewal.</param>
/// <param name="JoinedAt">Wall clock of the instance that granted it, for people to read.</param>
/// <param name="ExpiresAt">Wall clock of this instance, for people to read.</param>
public sealed record MemberLease(
    string Name,
    string Member,
    long Generation,
    string LeaseId,
    long FencingToken,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset JoinedAt,
    DateTimeOffset ExpiresAt
)
{
    internal static MemberLease Of(LockGrant grant, long generation) =>
        new(
            grant.Name,
            grant.Owner,
            generation,
            grant.LeaseId,
            grant.FencingToken,
            grant.Ttl,
            grant.Waited,
            grant.AcquiredAt,
            grant.ExpiresAt
        );
}
