using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace LockService.Store.Telemetry;

/// <summary>
/// Creates the spans of the activity source <c>LockService.Recipes</c>. Spans are created only within sampled traces, and never contain
/// resource names or lease ids.
/// </summary>
internal static class Tracing
{
    private static readonly ActivitySource s_source = new("LockService.Recipes");

    /// <summary>
    /// The current activity; null if it is not sampled or has stopped. Stopped activities are excluded because a read or write can
    /// outlive the request that started it.
    /// </summary>
    internal static Activity? Caller => Activity.Current is { IsAllDataRequested: true, IsStopped: false } current ? current : null;

    /// <summary>Starts a child span of the current request; null if the request is not sampled.</summary>
    internal static Activity? Start(string name)
    {
        if (Caller is null)
        {
            return null;
        }

        return s_source.StartActivity(name);
    }

    /// <summary>Starts the span in which a request waits for its batch; null if the request is not sampled.</summary>
    internal static Activity? Enqueue()
    {
        Activity? queued = Start("queued");
        if (queued is not null)
        {
            Activity.Current = queued.Parent;
        }

        return queued;
    }

    /// <summary>Ends a span from <see cref="Enqueue"/>.</summary>
    /// <returns>The activity of the request that was queued.</returns>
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
    /// Starts a span for work that serves several requests. It becomes a child of the first request's span, and is linked to and from all
    /// of them.
    /// </summary>
    /// <param name="name">The name of the span.</param>
    /// <param name="callers">The activities of the requests; null for unsampled requests.</param>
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
            foreach (Activity caller in recorded)
            {
                caller.AddLink(new ActivityLink(shared.Context));
            }
        }

        return shared;
    }
}
