using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>
/// What a sweep was refused, because of an access list for one. The sweep goes on without it, and tells once how much it was.
/// </summary>
internal sealed class SweepRefusals
{
    internal int Count { get; private set; }

    /// <summary>What was refused first, and why; null if nothing was.</summary>
    internal string? First { get; private set; }

    /// <summary>Sweeps one thing, which the log is to call so. A refusal is noted; any other failure, such as a lost connection, is the caller's.</summary>
    internal async Task TryAsync(string what, Func<Task> sweep)
    {
        try
        {
            await sweep().ConfigureAwait(false);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            Add(what, e.Message);
        }
    }

    internal void Add(string what, string refusal)
    {
        Count++;
        First ??= $"{what}: {refusal}";
    }

    /// <summary>Adds what a part of the sweep was refused.</summary>
    internal void Add(SweepRefusals? part)
    {
        Count += part?.Count ?? 0;
        First ??= part?.First;
    }

    /// <summary>Whether ZooKeeper was reached, and would refuse the same call again.</summary>
    internal static bool IsRefusal(Exception failure) =>
        (failure is StoreUnavailableException ? failure.InnerException : failure) is RequestRefusedException refused
        && !StoreCalls.MayPass(refused);
}
