using System.Globalization;
using LockService.Recipes.Store;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases;

/// <summary>
/// Hears what other instances grant to the callers of this one. The write that grants a lease makes a node with the lease's name in one folder, and deletes it: nothing
/// of it stays, but watches report the name. After a gap in the reports all queues are read in which callers wait.
/// </summary>
internal sealed class GrantNews : IAsyncDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Between the parts of a <see cref="TurnNotice"/>. No lease has it in its name.</summary>
    private const char Ask = '?';

    private readonly LeaseServices _services;
    private readonly BackgroundLoop _loop = new();
    private int _begun;

    internal GrantNews(LeaseServices services)
    {
        _services = services;
        _loop.RunAlways(s_retryPause, services.Clock, RunAsync, reason =>
            BackgroundFailure.Tell(services.Logger, LogLevel.Information, "What other instances grant could not be heard", reason)
        );
    }

    /// <summary>How often it began to listen. What was granted before the last time may not have been heard by callers that did not stand in their queues yet.</summary>
    internal int Begun => Volatile.Read(ref _begun);

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    internal static string FolderOf(RecipeServices services) => $"{services.Options.Root}/granted";

    /// <summary>A node that asks all instances for a pause at a queue, in milliseconds. Zero ends it.</summary>
    internal static string TurnNotice(RecipeServices services, LeaseKind kind, string name, TimeSpan pause) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{FolderOf(services)}/{kind.Folder}{Ask}{(int)pause.TotalMilliseconds}{Ask}{ResourceName.ToNode(name)}"
        );

    /// <summary>Reads the queues in which a caller waits, and tells it what has become of it.</summary>
    internal async Task LookAsync(WaitingCaller caller, CancellationToken cancellation)
    {
        Deadline deadline = _services.Lanes.NewDeadline();
        string place = await _services.Presence.OwnAsync(deadline).ConfigureAwait(false);
        foreach (LeaseResource resource in caller.Request.Resources)
        {
            if (caller.Lease is null && !caller.IsDropped)
            {
                Tell(
                    caller,
                    await _services
                        .Of(resource.Kind)
                        .LookAsync(resource.Name, caller.Request.Node, place, deadline, cancellation)
                        .ConfigureAwait(false)
                );
            }
        }
    }

    /// <summary>Tells a caller what a queue says of it.</summary>
    internal void Tell(WaitingCaller caller, LeaseQueue queue)
    {
        string node = caller.Request.Node;
        if (queue.HolderOf(node) is { } holder)
        {
            caller.Grant(
                new HeldLease(caller.Request.RecordAt(0) with { PoolMembers = holder.Members }, holder.Token),
                _services.Lanes.SendTimes.Before(holder.Token)
            );
        }
        else if (queue.Waiters.FirstOrDefault(one => one.Node == node) is not { IsCalled: false })
        {
            caller.Call(isDropped: queue.Waiters.All(one => one.Node != node));
        }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        ZooKeeperClient client = await _services.Sessions.ConnectedAsync(stop).ConfigureAwait(false);
        using PersistentWatch watch = await client
            .AddWatchAsync(FolderOf(_services), WatchScope.Subtree, cancellation: stop)
            .ConfigureAwait(false);
        // Who waits first need not wait for that.
        await _services.Presence.OwnAsync(_services.Lanes.NewDeadline()).ConfigureAwait(false);
        Interlocked.Increment(ref _begun);
        foreach (WaitingCaller caller in _services.Callers.All.Where(one => one.IsQueued))
        {
            _ = TryLookAsync(caller);
        }

        await foreach (WatchEvent report in watch.WithCancellation(stop).ConfigureAwait(false))
        {
            if (report.Type is WatchEventType.Gap or WatchEventType.SessionEnded)
            {
                return;
            }

            string name = LeaseResource.NameOf(report.Path);
            if (report.Type == WatchEventType.NodeCreated && _services.Callers.Find(name) is { } caller)
            {
                _ = TryHearAsync(client, caller);
            }
            else if (
                report.Type == WatchEventType.NodeCreated
                && name.Split(Ask, 3) is [var folder, var pause, var queue]
                && int.TryParse(pause, CultureInfo.InvariantCulture, out int ms)
            )
            {
                _services.Of(LeaseKind.Queued.First(kind => kind.Folder == folder)).Queues.HearOfTurn(queue, TimeSpan.FromMilliseconds(ms));
            }
        }
    }

    /// <summary>The server that reported the grant has the queue as it is after that, so that no sync is needed.</summary>
    private async Task TryHearAsync(ZooKeeperClient client, WaitingCaller caller)
    {
        try
        {
            string[] paths = [.. caller.Request.Resources.Select(one => one.Path)];
            NodeData?[] nodes = await _services.Reads.GetDataAsync(client, paths, latest: false, _loop.Stopping).ConfigureAwait(false);
            foreach ((LeaseResource resource, NodeData? node) in caller.Request.Resources.Zip(nodes))
            {
                Tell(caller, _services.Of(resource.Kind).Queues.Learn(resource.Name, node) ?? LeaseQueue.Empty);
            }
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            await TryLookAsync(caller).ConfigureAwait(false);
        }
    }

    /// <summary>Again until it succeeds, or the caller has left: nobody else would tell it that it was granted its lease.</summary>
    private async Task TryLookAsync(WaitingCaller caller)
    {
        while (!_loop.Stopping.IsCancellationRequested && _services.Callers.Find(caller.Request.Node) == caller)
        {
            try
            {
                await LookAsync(caller, _loop.Stopping).ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (e is CoordinationException or OperationCanceledException)
            {
                await Task.Delay(s_retryPause, _services.Clock, _loop.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
