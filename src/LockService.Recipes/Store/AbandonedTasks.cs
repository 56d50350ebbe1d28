namespace LockService.Recipes.Store;

/// <summary>Tasks that go on when their callers have stopped waiting.</summary>
internal static class AbandonedTasks
{
    /// <summary>
    /// Whoever awaits the task gets its failure as ever. If nobody does, it is not reported as <see cref="TaskScheduler.UnobservedTaskException"/>:
    /// that event is left to mean a defect. A wait that was cancelled or timed out does not look at the task any more.
    /// </summary>
    internal static T MayBeAbandoned<T>(this T task)
        where T : Task
    {
        _ = task.ContinueWith(
            static failed => failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return task;
    }
}
