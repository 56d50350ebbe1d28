using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Schedules, which put a message into a queue at each of their times.</summary>
public class Schedules
{
    private readonly ServiceCaller _calls = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Schedules() { }

    internal Schedules(ServiceCaller calls) => _calls = calls;

    /// <summary>Makes a schedule, or replaces it. A program can do that at each of its starts: times that stay the same are not put off.</summary>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task<ScheduleReply> SetAsync(string name, SetScheduleRequest schedule, CancellationToken cancellation = default)
    {
        Call call = Call.Post(ResourcePath.Of("schedules", name), schedule) with { Method = HttpMethod.Put };
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<ScheduleReply>();
    }

    /// <summary>Removes a schedule. Messages that it has enqueued stay.</summary>
    /// <returns>False if there was none.</returns>
    public virtual Task<bool> RemoveAsync(string name, CancellationToken cancellation = default) =>
        _calls.RemoveAsync(ResourcePath.Of("schedules", name), cancellation);

    /// <summary>The schedule; null if there is none.</summary>
    public virtual Task<ScheduleReply?> FindAsync(string name, CancellationToken cancellation = default) =>
        _calls.FindAsync<ScheduleReply>(ResourcePath.Of("schedules", name), cancellation);

    /// <summary>All schedules, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<ScheduleReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<ScheduleListReply, ScheduleReply>(
            "/v1/schedules",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );
}
