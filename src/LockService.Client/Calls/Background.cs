namespace LockService.Client.Calls;

/// <summary>Starts work that belongs to the client, and not to the call that happens to start it.</summary>
internal static class Background
{
    /// <summary>Runs work on the thread pool, without the caller's trace, logging scopes and other <see cref="AsyncLocal{T}"/> values.</summary>
    internal static Task Run(Func<Task> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(work);
        }
    }

    /// <summary>Creates a stopped timer, whose callback runs without the caller's context.</summary>
    internal static ITimer CreateTimer(TimeProvider clock, Action callback)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return clock.CreateTimer(_ => callback(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
