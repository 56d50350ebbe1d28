using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store;

/// <summary>What the elected instance sweeps for all. Whatever leaves something behind in ZooKeeper adds its sweep when it is made.</summary>
internal sealed partial class Sweeps(ILogger<Sweeps> logger)
{
    private readonly List<(string What, Func<CancellationToken, Task<SweepRefusals?>> Sweep)> _all = [];

    /// <summary>Adds a sweep, which the log is to call so. It is not called again before it has ended.</summary>
    internal void Add(string what, Func<CancellationToken, Task> sweep) => _all.Add((what, async cancellation =>
            {
                await sweep(cancellation).ConfigureAwait(false);
                return null;
            }));

    /// <summary>The same for one that goes on without what it is refused, and tells that.</summary>
    internal void Add(string what, Func<CancellationToken, Task<SweepRefusals>> sweep) =>
        _all.Add((what, async cancellation => await sweep(cancellation).ConfigureAwait(false)));

    /// <summary>Sweeps everything. No part that fails keeps another one from being swept.</summary>
    /// <exception cref="StoreUnavailableException">A part failed for a reason that may pass: it must not wait for the next interval.</exception>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        var refusals = new SweepRefusals();
        Exception? passing = null;
        foreach ((string what, Func<CancellationToken, Task<SweepRefusals?>> sweep) in _all)
        {
            try
            {
                await refusals
                    .TryAsync(what, async () => refusals.Add(await sweep(cancellation).ConfigureAwait(false)))
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (e is ZooKeeperException or CoordinationException)
            {
                passing ??= e;
            }
        }

        if (refusals.First is { } first)
        {
            Log.Refused(logger, refusals.Count, first);
        }

        if (passing is not null)
        {
            throw new StoreUnavailableException(passing.Message, passing);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            51,
            LogLevel.Warning,
            "The sweep was refused {Count} times, and went on without what is behind that. Let the service's user read and write there. The first: {Reason}"
        )]
        internal static partial void Refused(ILogger logger, int count, string reason);
    }
}
