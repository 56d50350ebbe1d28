using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>One of many candidates leads, and all can see which one.</summary>
public class Elections
{
    private readonly ServiceCaller _calls = null!;
    private readonly LeaseService _leases = null!;
    private readonly EventStream _events = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Elections() { }

    internal Elections(ServiceCaller calls, LeaseService leases, EventStream events) =>
        (_calls, _leases, _events) = (calls, leases, events);

    /// <summary>Stands in an election, and leads at once or within <see cref="LeaseOptions.Wait"/>, first come, first served.</summary>
    /// <param name="name">The election.</param>
    /// <param name="candidate">Who stands, as others see it.</param>
    /// <param name="options">For how long.</param>
    /// <param name="cancellation">Stands no longer.</param>
    /// <returns>Leadership, held until the handle is disposed.</returns>
    /// <exception cref="LockServiceException">
    /// Another one led for all that time: then <see cref="LockServiceException.Problem"/> is a <see cref="NotElectedProblem"/>. Or the service refused, or was away for too long.
    /// </exception>
    public virtual async Task<LeadHandle> LeadAsync(
        string name,
        string candidate,
        CandidateOptions? options = null,
        CancellationToken cancellation = default
    ) => (await LeadAsync(name, candidate, options ?? new CandidateOptions(), refusal: null, cancellation).ConfigureAwait(false))!;

    /// <summary>Stands in an election, and leads at once or within <see cref="LeaseOptions.Wait"/>, first come, first served.</summary>
    /// <param name="name">The election.</param>
    /// <param name="candidate">Who stands, as others see it.</param>
    /// <param name="options">For how long.</param>
    /// <param name="cancellation">Stands no longer.</param>
    /// <returns>Leadership, held until the handle is disposed; null if another one led for all that time.</returns>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual Task<LeadHandle?> TryLeadAsync(
        string name,
        string candidate,
        CandidateOptions? options = null,
        CancellationToken cancellation = default
    ) => LeadAsync(name, candidate, options ?? new CandidateOptions(), ElectionErrorCodes.NotElected, cancellation);

    /// <summary>Who leads and who stands.</summary>
    public virtual Task<ElectionReply> GetAsync(string name, CancellationToken cancellation = default) =>
        _calls.ReadAsync<ElectionReply>(ResourcePath.Of("elections", name), cancellation);

    /// <summary>Waits for a leader of a later term; the answer has none, or the old one, if there is none in time.</summary>
    /// <param name="name">The election.</param>
    /// <param name="after">The term that is known; 0 for any leader.</param>
    /// <param name="wait">10 minutes at most.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public virtual Task<ElectionReply> WaitForLeaderAsync(
        string name,
        long after,
        TimeSpan wait,
        CancellationToken cancellation = default
    ) =>
        _calls.ReadAsync<ElectionReply>(
            ResourcePath.WithQuery(
                ResourcePath.Of("elections", name),
                ("after", $"{after}"),
                ("waitMs", $"{(long)wait.TotalMilliseconds}")
            ),
            cancellation,
            wait
        );

    /// <summary>The elections that have a leader, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<ElectionReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<ElectionListReply, ElectionReply>(
            "/v1/elections",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );

    /// <summary>Ends the present leader's lease, who learns it with their next renewal. The next candidate leads.</summary>
    /// <param name="name">The election.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    public virtual async Task DeposeAsync(string name, string? reason = null, CancellationToken cancellation = default)
    {
        string path = ResourcePath.WithQuery(ResourcePath.Of("elections", name), ("reason", reason));
        (await _calls.SendAsync(Call.Change(HttpMethod.Delete, path), cancellation).ConfigureAwait(false)).ThrowIfRefused();
    }

    /// <summary>Follows the election, over all interruptions, until the reader stops.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<ElectionReply, ElectionEventReply>> FollowAsync(
        string name,
        CancellationToken cancellation = default
    ) => _events.FollowAsync<ElectionReply, ElectionEventReply>($"{ResourcePath.Of("elections", name)}/events", cancellation);

    private async Task<LeadHandle?> LeadAsync(
        string name,
        string candidate,
        CandidateOptions options,
        string? refusal,
        CancellationToken cancellation
    )
    {
        CampaignRequest Request(long waitMs) =>
            new()
            {
                Candidate = candidate,
                Value = options.Value,
                WaitMs = waitMs,
                Priority = options.Priority,
                TtlMs = (long)options.Ttl.TotalMilliseconds,
            };
        Granted<LeadershipReply>? granted = await _leases
            .AcquireAsync<CampaignRequest, LeadershipReply>(
                $"{ResourcePath.Of("elections", name)}/campaign",
                Request,
                reply => new(reply.LeaseId, reply.TtlMs, reply.WaitedMs),
                refusal,
                options,
                cancellation
            )
            .ConfigureAwait(false);
        return granted is null ? null : new LeadHandle(_leases, granted, options.Ttl);
    }
}

/// <summary>How to stand in an election.</summary>
public sealed record CandidateOptions : LeaseOptions
{
    /// <summary>What everybody sees of the leader, its address for instance: any JSON of at most 4 KiB. Default: none.</summary>
    public JsonText Value { get; init; }
}

/// <summary>Leadership, while it is held.</summary>
public class LeadHandle : LeaseHandle
{
    private readonly string _path = "";

    internal LeadHandle(LeaseService leases, Granted<LeadershipReply> granted, TimeSpan ttl)
        : base(leases, granted.Lease, granted.Reply.FencingToken, ttl) => _path = ResourcePath.Of("elections", granted.Reply.Name);

    /// <summary>For tests: a handle that leads nobody.</summary>
    /// <param name="term">Its term.</param>
    /// <param name="lost">Makes it lost.</param>
    public LeadHandle(long term, CancellationToken lost = default)
        : base(term, lost) { }

    /// <summary>Rises with every leader. Hand it to everybody who takes this leader's commands, so that they refuse those of earlier ones.</summary>
    public long Term => FencingToken;

    /// <summary>Changes what everybody sees of the leader.</summary>
    /// <exception cref="LeaseLostException">It leads no longer.</exception>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task ProclaimAsync(JsonText value, CancellationToken cancellation = default)
    {
        var request = new ProclaimRequest { LeaseId = LeaseId, Value = value };
        Answer answer = await Leases.Calls.SendAsync(Call.Post($"{_path}/proclaim", request), cancellation).ConfigureAwait(false);
        if (!answer.IsUnless(ErrorCodes.LeaseLost))
        {
            Lease.End();
            throw new LeaseLostException();
        }
    }

    /// <summary>Hands leadership to another candidate, if it stands, and else to the first in the queue.</summary>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task ResignAsync(string successor, CancellationToken cancellation = default)
    {
        var request = new ResignRequest { LeaseId = LeaseId, Successor = successor };
        Answer answer = await Leases.Calls.SendAsync(Call.Post($"{_path}/resign", request), cancellation).ConfigureAwait(false);
        _ = answer.IsUnless(ErrorCodes.LeaseLost);
        Forget();
    }
}
