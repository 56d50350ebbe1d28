using System.Runtime.ExceptionServices;
using LockService.Store.Background;
using LockService.Store.Sessions;
using LockService.ZooKeeper;

namespace LockService.Store.Sweeping;

/// <summary>
/// Collects the permanent errors of a sweep, such as an ACL that denies access, so that the sweep can continue and log them once.
/// </summary>
internal sealed class SweepErrors
{
    internal int Count { get; private set; }

    /// <summary>The first error and what it concerned; null if there was none.</summary>
    internal string? First { get; private set; }

    /// <summary>
    /// Runs independent steps in order and returns their permanent errors. Any other failure is thrown only after the last step, because
    /// a step that keeps failing would otherwise starve the steps behind it.
    /// </summary>
    internal static async Task<SweepErrors> RunAllAsync(
        IEnumerable<(string What, Func<Task> Run)> steps,
        CancellationToken cancellationToken
    )
    {
        var errors = new SweepErrors();
        ExceptionDispatchInfo? failure = null;
        foreach ((string what, Func<Task> run) in steps)
        {
            try
            {
                await errors.TryAsync(what, run);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // Only one exception can be thrown, and a failure of the store must not hide a bug.
                if (failure is null || BackgroundWork.IsBug(e))
                {
                    failure = ExceptionDispatchInfo.Capture(e);
                }
            }
        }

        failure?.Throw();
        return errors;
    }

    /// <summary>
    /// Runs one step of a sweep and records a permanent error under the given description. Transient failures propagate to the caller.
    /// </summary>
    internal async Task TryAsync(string what, Func<Task> sweep)
    {
        try
        {
            await sweep();
        }
        catch (Exception e) when (IsPermanent(e))
        {
            Add(what, e.Message);
        }
    }

    internal void Add(string what, string rejection)
    {
        Count++;
        First ??= $"{what}: {rejection}";
    }

    /// <summary>Merges the errors of a part of the sweep.</summary>
    internal void Add(SweepErrors? part)
    {
        Count += part?.Count ?? 0;
        First ??= part?.First;
    }

    /// <summary>Whether ZooKeeper rejected the call and would reject a retry too.</summary>
    internal static bool IsPermanent(Exception failure) =>
        (failure is StoreUnavailableException ? failure.InnerException : failure) is RequestRejectedException rejected
        && !RetryPipelines.IsTransient(rejected);
}
