using LockService.Store;
using LockService.Store.Background;

namespace LockService.Recipes.Leases.Holding;

/// <summary>Executes the requests that write the same lease one after another, so that they do not conflict. Thread-safe.</summary>
/// <remarks>
/// <para>
/// A client resends a late renewal, so copies of it arrive together after a pause of the store. If they all wrote from the same cached
/// version, each conflict would fail a batch, more renewals would become late, and the overload would outlast the pause.
/// </para>
/// <para>
/// Waiting copies share one execution. For safety, a copy never shares an execution that has begun: that write may have been applied
/// before the copy was sent, and the client counts its TTL from when it sent the copy.
/// </para>
/// </remarks>
/// <typeparam name="TResult">The result of a request.</typeparam>
internal sealed class HolderRequestQueue<TResult>(TimeProvider clock)
{
    private readonly Lock _gate = new();

    /// <summary>The last entry of each lease that has an unfinished request.</summary>
    private readonly Dictionary<string, Entry> _last = [];

    /// <summary>Executes a request when all earlier requests for any of its leases have finished.</summary>
    /// <param name="leases">Identifies the leases, without duplicates.</param>
    /// <param name="terms">
    /// What the request asks for. Requests with the same leases and equal terms are copies. Null if the request must not be shared.
    /// </param>
    /// <param name="execute">
    /// Executes the request, and ends by <paramref name="deadline"/>. If copies may share it, the caller must not be able to cancel it.
    /// </param>
    /// <param name="deadline">Bounds the wait and the execution together.</param>
    /// <param name="cancellationToken">Stops waiting for the result.</param>
    /// <exception cref="OutcomeUnknownException">The deadline has passed, and the request may still be executed for a copy.</exception>
    internal async Task<TResult> RunAsync(
        string[] leases,
        object? terms,
        Func<Task<TResult>> execute,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var own = new Entry(leases, terms, execute, deadline);
        Entry entry = AddOrShare(own, out Entry[] previous);
        Task<TResult> result = entry.Result.Task;
        if (entry == own)
        {
            result = ExecuteAndRemoveAsync(entry, previous).MayBeAbandoned();
        }

        if (previous.Length > 0)
        {
            Task untilDeadline = result.WaitAsync(deadline.Remaining(clock), clock, cancellationToken);
            await untilDeadline.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (!result.IsCompleted && MayOutlast(entry, deadline))
            {
                throw new OutcomeUnknownException("The store did not respond in time.");
            }
        }

        return await result.WaitAsync(cancellationToken);
    }

    /// <summary>Returns the waiting entry of a copy, or else appends the given entry behind <paramref name="previous"/>.</summary>
    private Entry AddOrShare(Entry entry, out Entry[] previous)
    {
        lock (_gate)
        {
            previous = [.. entry.Leases.Select(_last.GetValueOrDefault).OfType<Entry>().Distinct()];
            if (previous is [{ IsWaiting: true } waiting] && waiting.IsCopyOf(entry))
            {
                if (entry.Deadline.Timestamp > waiting.Deadline.Timestamp)
                {
                    (waiting.Execute, waiting.Deadline) = (entry.Execute, entry.Deadline);
                }

                return waiting;
            }

            entry.IsWaiting = previous.Length > 0;
            foreach (string lease in entry.Leases)
            {
                _last[lease] = entry;
            }

            return entry;
        }
    }

    /// <summary>False if the execution ends by this deadline, and so can still report whether its write was sent.</summary>
    private bool MayOutlast(Entry entry, Deadline deadline)
    {
        lock (_gate)
        {
            return entry.IsWaiting || entry.Deadline != deadline;
        }
    }

    private async Task<TResult> ExecuteAndRemoveAsync(Entry entry, Entry[] previous)
    {
        Task<TResult> execution = ExecuteAsync(entry, previous);
        await ((Task)execution).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            foreach (string lease in entry.Leases.Where(lease => _last[lease] == entry))
            {
                _last.Remove(lease);
            }
        }

        entry.Result.SetFromTask(execution);
        return await entry.Result.Task;
    }

    private async Task<TResult> ExecuteAsync(Entry entry, Entry[] previous)
    {
        foreach (Entry earlier in previous)
        {
            await ((Task)earlier.Result.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_gate)
        {
            entry.IsWaiting = false;
        }

        return await entry.Execute();
    }

    /// <summary>One execution. While it waits, it takes over the function and the deadline of the copy whose deadline is latest.</summary>
    private sealed class Entry(string[] leases, object? terms, Func<Task<TResult>> execute, Deadline deadline)
    {
        internal string[] Leases => leases;

        internal Func<Task<TResult>> Execute { get; set; } = execute;

        internal Deadline Deadline { get; set; } = deadline;

        internal bool IsWaiting { get; set; }

        internal TaskCompletionSource<TResult> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        private object? Terms => terms;

        internal bool IsCopyOf(Entry other) => terms is not null && terms.Equals(other.Terms) && leases.ToHashSet().SetEquals(other.Leases);
    }
}
