using System.Runtime.ExceptionServices;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>The state of one acquire request, which the <see cref="Acquirer"/> drives to its response.</summary>
/// <remarks>
/// Threading: a single asynchronous flow owns this object, first the request and then its background cleanup. Other threads only post to
/// the <see cref="LocalWaiter"/>.
/// </remarks>
internal sealed class Acquisition(LeaseRequest request, long arrivedAt)
{
    internal LeaseRequest Request => Waiter.Request;

    internal long ArrivedAt { get; } = arrivedAt;

    internal LocalWaiter Waiter { get; private set; } = new(request, arrivedAt);

    internal WaiterState State { get; set; } = WaiterStateMachine.Initial;

    /// <summary>The queues as the latest decision saw them.</summary>
    internal LeaseDocument[] Seen { get; set; } = [];

    /// <summary>Whether the request has had to wait in a queue.</summary>
    internal bool HasQueued { get; set; }

    internal Deadline NextCheck { get; set; }

    internal Deadline RetryWindowEnd { get; set; }

    internal ExceptionDispatchInfo? Failure { get; set; }

    /// <summary>The znodes of the holders that the last decision saw.</summary>
    internal IEnumerable<string> Blockers => Request.Resources.Zip(Seen).SelectMany(pair => pair.First.HolderPaths(pair.Second));

    internal TimeSpan RemainingWait(TimeProvider clock) => Request.Options.Wait - clock.GetElapsedTime(ArrivedAt);

    /// <summary>Returns to the initial state. The request must not have joined a queue.</summary>
    internal void Restart(LeaseRequest request)
    {
        Invariant.Check(!HasQueued, "A request that has waited is not restarted.");
        Waiter = new LocalWaiter(request, ArrivedAt);
        State = WaiterStateMachine.Initial;
    }

    internal void WatchLiveness()
    {
        if (Request.MayWait && Request.Options.Liveness is { } liveness)
        {
            liveness.Changed += OnLivenessChanged;
            if (liveness.IsSuspected)
            {
                OnLivenessChanged();
            }
        }
    }

    internal void UnwatchLiveness() => Request.Options.Liveness?.Changed -= OnLivenessChanged;

    private void OnLivenessChanged() => Waiter.Notify(WaiterNotification.LivenessChanged);
}
