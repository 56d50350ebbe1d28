namespace LockService.Testing;

/// <summary>Waits for conditions instead of sleeping, so that tests are fast on an idle machine and still pass on a slow one.</summary>
public static class Eventually
{
    /// <summary>Deliberately generous, so that a loaded machine does not fail a test.</summary>
    public static readonly TimeSpan DefaultDeadline = TimeSpan.FromSeconds(30);

    /// <summary>The time source for polling and deadlines. Tests that run in virtual time replace the default system clock.</summary>
    public static TimeProvider Clock { get; set; } = TimeProvider.System;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(10);

    /// <summary>Polls the condition every 10 ms until it is true.</summary>
    /// <param name="reason">The expected state, for the failure message, such as "the waiter's znode is gone".</param>
    /// <param name="condition">The condition.</param>
    /// <param name="deadline">Default: 30 s.</param>
    /// <exception cref="TimeoutException">The condition was still false at the deadline. The message includes the reason.</exception>
    public static Task TrueAsync(string reason, Func<bool> condition, TimeSpan? deadline = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return TrueAsync(reason, () => Task.FromResult(condition()), deadline);
    }

    /// <inheritdoc cref="TrueAsync(string, Func{bool}, TimeSpan?)"/>
    public static async Task TrueAsync(string reason, Func<Task<bool>> condition, TimeSpan? deadline = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        long start = Clock.GetTimestamp();
        TimeSpan limit = deadline ?? DefaultDeadline;
        while (!await condition())
        {
            if (Clock.GetElapsedTime(start) > limit)
            {
                throw new TimeoutException($"Not within {limit.TotalSeconds} s: {reason}.");
            }

            await Task.Delay(s_interval, Clock);
        }
    }

    /// <summary>Awaits a task with a deadline, which turns a hang into a failure that names the expected event.</summary>
    /// <exception cref="TimeoutException">The task did not complete before the deadline.</exception>
    public static async Task<T> CompletesAsync<T>(string reason, Task<T> task, TimeSpan? deadline = null)
    {
        ArgumentNullException.ThrowIfNull(task);
        await CompletesAsync(reason, (Task)task, deadline);
        return await task;
    }

    /// <inheritdoc cref="CompletesAsync{T}(string, Task{T}, TimeSpan?)"/>
    public static async Task CompletesAsync(string reason, Task task, TimeSpan? deadline = null)
    {
        ArgumentNullException.ThrowIfNull(task);
        TimeSpan limit = deadline ?? DefaultDeadline;
        if (!await EndsWithinAsync(task, limit))
        {
            throw new TimeoutException($"Not within {limit.TotalSeconds} s: {reason}.");
        }

        await task;
    }

    /// <summary>Returns whether a task ends in time. Neither the timeout nor the task's failure is thrown.</summary>
    public static async Task<bool> EndsWithinAsync(Task task, TimeSpan limit)
    {
        ArgumentNullException.ThrowIfNull(task);
        await task.WaitAsync(limit, Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return task.IsCompleted;
    }
}
