using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace LockService.Recipes.Store;

/// <summary>
/// The recipes' part of the callers' traces, from the source <c>LockService.Recipes</c>. Only what belongs to a trace that is recorded has an activity; for
/// everything else a call costs a few nanoseconds. Names of resources and lease ids are never in one.
/// </summary>
internal static class Tracing
{
    private static readonly ActivitySource s_source = new("LockService.Recipes");

    /// <summary>What the caller's request is doing; null if that is not recorded, or over: loops may go on for others in the context of whoever began them.</summary>
    internal static Activity? Caller => Activity.Current is { IsAllDataRequested: true, IsStopped: false } current ? current : null;

    /// <summary>Begins a part of the caller's request; null if that is not recorded.</summary>
    internal static Activity? Start(string name) => Caller is null ? null : s_source.StartActivity(name);

    /// <summary>Begins the time in which the caller's request waits for its batch, within this instance; null if that is not recorded.</summary>
    internal static Activity? Enqueue()
    {
        Activity? queued = Start("queued");
        if (queued is not null)
        {
            Activity.Current = queued.Parent;
        }

        return queued;
    }

    /// <summary>Ends that time.</summary>
    /// <returns>What the caller's request is doing.</returns>
    [return: NotNullIfNotNull(nameof(queued))]
    internal static Activity? Dequeue(Activity? queued)
    {
        if (queued is null)
        {
            return null;
        }

        Activity? current = Caller;
        queued.Stop();
        Activity.Current = current;
        return queued.Parent!;
    }

    /// <summary>
    /// Begins what is done for several callers at once. It is a part of the first one's trace. It has links to all of them, and they have links to it, so
    /// that each trace leads there.
    /// </summary>
    /// <param name="name">What is done.</param>
    /// <param name="callers">Their activities, as <see cref="Caller"/> was when they came.</param>
    internal static Activity? StartShared(string name, IEnumerable<Activity?> callers)
    {
        if (!s_source.HasListeners())
        {
            return null;
        }

        Activity.Current = null;
        Activity[] recorded = [.. callers.OfType<Activity>()];
        if (recorded.Length == 0)
        {
            return null;
        }

        Activity? shared = s_source.StartActivity(
            name,
            ActivityKind.Internal,
            recorded[0].Context,
            links: recorded.Select(caller => new ActivityLink(caller.Context))
        );
        if (shared is not null)
        {
            Array.ForEach(recorded, caller => caller.AddLink(new ActivityLink(shared.Context)));
        }

        return shared;
    }
}
