using System.Runtime.InteropServices;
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
/// <para>
/// Each lease has a list of entries, and an entry begins when it is first in the lists of all its leases. An entry joins all its lists at
/// once, so two entries never wait for each other. A waiting entry is removed with its last caller, so open requests bound the memory.
/// </para>
/// </remarks>
/// <typeparam name="TResult">The result of a request.</typeparam>
internal sealed class HolderRequestQueue<TResult>(CoordinationOptions options, TimeProvider clock)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedList<Entry>> _byLease = [];

    /// <summary>Executes a request when all earlier requests for any of its leases have finished.</summary>
    /// <param name="leases">Identifies the leases, without duplicates.</param>
    /// <param name="terms">
    /// What the request asks for. Requests with the same leases and equal terms are copies. Null if the request must not be shared.
    /// </param>
    /// <param name="execute">
    /// Executes the request by the given deadline. If copies may share the execution, the caller must not be able to cancel it.
    /// </param>
    /// <param name="deadline">Bounds this call. An execution that has waited can outlast it.</param>
    /// <param name="cancellationToken">
    /// Cancels the call. A call that did not have to wait is cancelled only when its execution has ended, so that a client cannot leave
    /// work behind by disconnecting.
    /// </param>
    /// <exception cref="StoreUnavailableException">The deadline passed before the execution began.</exception>
    /// <exception cref="OutcomeUnknownException">The deadline passed during the execution.</exception>
    internal Task<TResult> RunAsync(
        string[] leases,
        object? terms,
        Func<Deadline, Task<TResult>> execute,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<TResult>(cancellationToken);
        }

        (Entry entry, bool mustWait) = Join(new Entry(leases, terms, execute));
        if (mustWait)
        {
            return WaitForResultAsync(entry, deadline, cancellationToken);
        }

        return ExecuteAsync(entry, deadline, cancellationToken);
    }

    private async Task<TResult> WaitForResultAsync(Entry entry, Deadline deadline, CancellationToken cancellationToken)
    {
        Task untilDeadline = entry.Result.WaitAsync(deadline.Remaining(clock), clock, cancellationToken);
        await untilDeadline.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (entry.Result.IsCompleted)
        {
            return await entry.Result;
        }

        bool isWithdrawn = TryWithdraw(entry);
        cancellationToken.ThrowIfCancellationRequested();
        const string Message = "The store did not respond in time.";
        throw isWithdrawn ? new StoreUnavailableException(Message) : new OutcomeUnknownException(Message);
    }

    /// <summary>Returns the waiting entry of a copy, or else appends the given entry.</summary>
    private (Entry Entry, bool MustWait) Join(Entry entry)
    {
        lock (_gate)
        {
            Entry? last = entry.Leases is [var first, ..] ? _byLease.GetValueOrDefault(first)?.Last!.Value : null;
            if (last is { Start: not null } && last.IsCopyOf(entry))
            {
                last.Callers++;
                return (last, MustWait: true);
            }

            for (int i = 0; i < entry.Leases.Length; i++)
            {
                ref LinkedList<Entry>? list = ref CollectionsMarshal.GetValueRefOrAddDefault(_byLease, entry.Leases[i], out _);
                list ??= [];
                entry.Nodes[i] = list.AddLast(entry);
            }

            if (entry.IsFirst)
            {
                return (entry, MustWait: false);
            }

            entry.Start = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            entry.Result = WaitAndExecuteAsync(entry, entry.Start.Task).MayBeAbandoned();
            return (entry, MustWait: true);
        }
    }

    /// <summary>Removes one caller from an entry, and the entry with its last caller. False if the execution has begun.</summary>
    private bool TryWithdraw(Entry entry)
    {
        lock (_gate)
        {
            if (entry.Start is null)
            {
                return false;
            }

            entry.Callers--;
            if (entry.Callers == 0)
            {
                entry.Start.SetCanceled();
                Remove(entry);
            }

            return true;
        }
    }

    /// <summary>
    /// An execution that has waited gets a new deadline. With the rest of its caller's, it would time out at a slow store while its write
    /// is in flight, and the next execution would conflict with that write.
    /// </summary>
    private async Task<TResult> WaitAndExecuteAsync(Entry entry, Task start)
    {
        await start;
        return await ExecuteAsync(entry, Deadline.After(options.StoreDeadline, clock), CancellationToken.None);
    }

    private async Task<TResult> ExecuteAsync(Entry entry, Deadline deadline, CancellationToken cancellationToken)
    {
        try
        {
            TResult result = await entry.Execute(deadline);
            cancellationToken.ThrowIfCancellationRequested();
            return result;
        }
        finally
        {
            lock (_gate)
            {
                Remove(entry);
            }
        }
    }

    /// <summary>Removes an entry from its lists, and begins the entries that have waited only for it. The caller holds the lock.</summary>
    private void Remove(Entry entry)
    {
        for (int i = 0; i < entry.Leases.Length; i++)
        {
            LinkedList<Entry> list = entry.Nodes[i].List!;
            list.Remove(entry.Nodes[i]);
            list.First?.Value.BeginIfFirst();
            if (list.Count == 0)
            {
                _byLease.Remove(entry.Leases[i]);
            }
        }
    }

    /// <summary>One execution, and its position in the list of each of its leases. The queue's lock guards it.</summary>
    private sealed class Entry(string[] leases, object? terms, Func<Deadline, Task<TResult>> execute)
    {
        internal string[] Leases => leases;

        internal Func<Deadline, Task<TResult>> Execute => execute;

        internal LinkedListNode<Entry>[] Nodes { get; } = new LinkedListNode<Entry>[leases.Length];

        internal int Callers { get; set; } = 1;

        /// <summary>Begins the execution, or is cancelled if the entry is withdrawn. Null once the execution has begun.</summary>
        internal TaskCompletionSource? Start { get; set; }

        /// <summary>The result that the callers share. It is set only if the entry has to wait.</summary>
        internal Task<TResult> Result { get; set; } = null!;

        internal bool IsFirst => Array.TrueForAll(Nodes, node => node.Previous is null);

        private object? Terms => terms;

        internal bool IsCopyOf(Entry other) => terms is not null && terms.Equals(other.Terms) && leases.ToHashSet().SetEquals(other.Leases);

        internal void BeginIfFirst()
        {
            if (Start is not null && IsFirst)
            {
                Start.SetResult();
                Start = null;
            }
        }
    }
}
