using LockService.Store.Background;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Sweeping;

/// <summary>
/// The periodic cleanups that the elected instance runs. See <see cref="SweepRegistration"/>.
/// </summary>
/// <remarks>
/// Each sweep has a loop of its own. In a common loop, the slowest sweep would set the pace for all, and the lease of a dead instance would
/// stay until housekeeping had finished.
/// </remarks>
internal sealed partial class SweepRunner(
    CoordinationOptions options,
    BackgroundWork background,
    TimeProvider clock,
    ILogger<SweepRunner> logger
)
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly List<Sweep> _all = [];
    private readonly List<BackgroundLoop> _loops = [];
    private TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Registers a sweep. Runs of a sweep never overlap.</summary>
    /// <param name="what">A description for the log.</param>
    /// <param name="sweep">One run.</param>
    internal void Add(string what, Func<CancellationToken, Task> sweep) => _all.Add(new Sweep(what, async cancellationToken =>
            {
                await sweep(cancellationToken);
                return null;
            }));

    /// <summary>
    /// Registers a sweep that continues past permanent errors, such as znodes that it may not access, and returns those errors for the log.
    /// </summary>
    internal void Add(string what, Func<CancellationToken, Task<SweepErrors>> sweep) =>
        _all.Add(new Sweep(what, async cancellationToken => await sweep(cancellationToken)));

    /// <summary>
    /// Registers a sweep that stores what only this instance has seen. Every instance runs it, and waits at most
    /// <paramref name="maxInterval"/> between runs.
    /// </summary>
    internal void AddLocal(string what, TimeSpan maxInterval, Func<CancellationToken, Task> sweep)
    {
        Add(what, sweep);
        _all[^1] = _all[^1] with { LocalInterval = maxInterval < options.SweepInterval ? maxInterval : options.SweepInterval };
    }

    /// <summary>
    /// Starts the loops. While this instance is elected, each sweep runs again one interval after it has finished, or a second after a
    /// transient failure.
    /// </summary>
    internal void Start(Func<bool> isElected)
    {
        foreach (Sweep sweep in _all)
        {
            var loop = new BackgroundLoop();
            _loops.Add(loop);
            loop.RunAlways(background, $"sweeping {sweep.What}", s_retryPause, stop => RunAndWaitAsync(sweep, isElected, stop));
        }
    }

    /// <summary>Stops the loops and waits for the sweeps in progress.</summary>
    internal Task StopAsync() => Task.WhenAll(_loops.Select(loop => loop.DisposeAsync().AsTask()));

    /// <summary>Makes each sweep run at once, or as soon as its current run has finished.</summary>
    internal void RunSoon() =>
        Interlocked.Exchange(ref _requested, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Runs each sweep once, for a test that must not wait for the loops.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (Sweep sweep in _all)
        {
            await RunAsync(sweep, cancellationToken);
        }
    }

    private async Task RunAndWaitAsync(Sweep sweep, Func<bool> isElected, CancellationToken stop)
    {
        Task requested = Volatile.Read(ref _requested).Task;
        if (sweep.LocalInterval is not null || isElected())
        {
            await RunAsync(sweep, stop);
        }

        await requested
            .WaitAsync(sweep.LocalInterval ?? options.SweepInterval, clock, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Runs a sweep and logs its permanent errors. Transient failures propagate.</summary>
    private async Task RunAsync(Sweep sweep, CancellationToken cancellationToken)
    {
        var errors = new SweepErrors();
        await errors.TryAsync(sweep.What, async () => errors.Add(await sweep.RunAsync(cancellationToken)));
        if (errors.First is { } first)
        {
            Log.Rejected(logger, errors.Count, first);
        }
    }

    private sealed record Sweep(string What, Func<CancellationToken, Task<SweepErrors?>> RunAsync, TimeSpan? LocalInterval = null);

    private static partial class Log
    {
        [LoggerMessage(
            51,
            LogLevel.Warning,
            "ZooKeeper rejected {Count} operations of the sweep, which skipped those znodes. Grant the service's user read and write access to them. First error: {Reason}"
        )]
        internal static partial void Rejected(ILogger logger, int count, string reason);
    }
}
