using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Participants wait for each other, and go on together.</summary>
public class Barriers
{
    private readonly ServiceCaller _calls = null!;
    private readonly EventStream _events = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Barriers() { }

    internal Barriers(ServiceCaller calls, EventStream events) => (_calls, _events) = (calls, events);

    /// <summary>Comes to a barrier, and waits for the others, for <see cref="ArriveRequest.WaitMs"/> at most.</summary>
    /// <returns>Who goes on together.</returns>
    /// <exception cref="LockServiceException">
    /// They did not all come in time, or an operator has sent all away: then <see cref="LockServiceException.Problem"/> is a <see cref="BarrierIncompleteProblem"/>. Or the service
    /// refused, or was away for too long.
    /// </exception>
    public virtual async Task<GenerationReply> ArriveAsync(string name, ArriveRequest request, CancellationToken cancellation = default) =>
        (await SendAsync(name, request, cancellation).ConfigureAwait(false)).Read<GenerationReply>();

    /// <summary>Comes to a barrier, and waits for the others, for <see cref="ArriveRequest.WaitMs"/> at most.</summary>
    /// <returns>Who goes on together; null if they did not all come in time, or an operator has sent all away.</returns>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task<GenerationReply?> TryArriveAsync(string name, ArriveRequest request, CancellationToken cancellation = default)
    {
        Answer answer = await SendAsync(name, request, cancellation).ConfigureAwait(false);
        return answer.IsUnless(BarrierErrorCodes.Incomplete) ? answer.Read<GenerationReply>() : null;
    }

    /// <summary>Who is there.</summary>
    public virtual Task<BarrierReply> GetAsync(string name, CancellationToken cancellation = default) =>
        _calls.ReadAsync<BarrierReply>(ResourcePath.Of("barriers", name), cancellation);

    /// <summary>The barriers at which somebody waits, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<WaitingBarrierReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<BarrierListReply, WaitingBarrierReply>(
            "/v1/barriers",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );

    /// <summary>Lets all go on who wait, although others are missing: for operators.</summary>
    /// <param name="name">The barrier.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    public virtual Task OpenAsync(string name, string? reason = null, CancellationToken cancellation = default) =>
        EndAsync(HttpMethod.Post, $"{ResourcePath.Of("barriers", name)}/open", reason, cancellation);

    /// <summary>Sends all away who wait, who are told that others were missing: for operators.</summary>
    /// <param name="name">The barrier.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    public virtual Task BreakAsync(string name, string? reason = null, CancellationToken cancellation = default) =>
        EndAsync(HttpMethod.Delete, ResourcePath.Of("barriers", name), reason, cancellation);

    /// <summary>Follows the barrier, over all interruptions, until the reader stops.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<BarrierReply, BarrierEventReply>> FollowAsync(
        string name,
        CancellationToken cancellation = default
    ) => _events.FollowAsync<BarrierReply, BarrierEventReply>($"{ResourcePath.Of("barriers", name)}/events", cancellation);

    private Task<Answer> SendAsync(string name, ArriveRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        return _calls.SendAsync(
            Call.Post($"{ResourcePath.Of("barriers", name)}/arrive", request, TimeSpan.FromMilliseconds(request.WaitMs)),
            cancellation
        );
    }

    private async Task EndAsync(HttpMethod method, string path, string? reason, CancellationToken cancellation) =>
        (
            await _calls
                .SendAsync(Call.Change(method, ResourcePath.WithQuery(path, ("reason", reason))), cancellation)
                .ConfigureAwait(false)
        ).ThrowIfRefused();
}
