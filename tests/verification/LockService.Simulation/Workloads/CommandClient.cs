using System.Globalization;
using LockService.Recipes;
using LockService.Simulation.Clients;
using LockService.Store.Requests;

namespace LockService.Simulation.Workloads;

/// <summary>
/// Sends commands for the workloads. A command without an idempotency key is sent once. A command with a key is retried at other instances
/// until its outcome is known or the client disconnects. Retries also stop after half the retention period of idempotency records, because
/// a retry that no longer finds the record could be applied a second time.
/// </summary>
internal sealed class CommandClient(Cluster cluster, string scope)
{
    private readonly Random _random = cluster.Random;
    private int _keys;

    internal TimeSpan Now => new(cluster.Scheduler.Now);

    /// <summary>Sends a command.</summary>
    /// <param name="isKeyed">Whether to use an idempotency key and retry.</param>
    /// <param name="call">The request handler, which runs on the instance. Its token is cancelled when the client disconnects.</param>
    /// <param name="wait">How long the request asks the service to wait. It extends the timeout.</param>
    /// <param name="hangUp">Disconnects the client.</param>
    /// <returns>
    /// The last response. A rejection after an attempt with an unknown outcome is returned as unknown, because that attempt may still be
    /// applied.
    /// </returns>
    internal async Task<Response<T>> AskAsync<T>(
        bool isKeyed,
        Func<CoordinationInstance, KeyedRequest?, CancellationToken, Task<Response<T>>> call,
        TimeSpan wait = default,
        CancellationToken hangUp = default
    )
    {
        string? key = isKeyed ? string.Create(CultureInfo.InvariantCulture, $"{scope}-{++_keys}") : null;
        int instance = _random.Next(cluster.Instances.Length);
        TimeSpan first = Now;
        Response<T> response = await SendAsync(repeats: false);
        bool wasOpen = response.IsOpen;
        while (isKeyed && response.NeedsRepetition && !hangUp.IsCancellationRequested && Now - first < cluster.Retention / 2)
        {
            await PauseAsync(10, 200);
            response = await SendAsync(repeats: true);
            wasOpen |= response.IsOpen;
        }

        return wasOpen && response.Status != Response<T>.Ok ? default : response;

        Task<Response<T>> SendAsync(bool repeats) =>
            cluster.Caller.AskAsync(
                instance++,
                (service, aborted) => call(service, key is null ? null : Caller.Key(scope, key), aborted),
                wait,
                repeats,
                hangUp
            );
    }

    /// <summary>Retries a call until it succeeds. Use it only for calls that are safe to repeat, or after the faults have ended.</summary>
    internal async Task<T> KnowAsync<T>(Func<CoordinationInstance, CancellationToken, Task<T>> call)
    {
        while (true)
        {
            Response<T> response = await AskAsync(isKeyed: false, async (service, _, aborted) =>
                new Response<T>(Response<T>.Ok, await call(service, aborted))
            );
            if (response.Status == Response<T>.Ok)
            {
                return response.Value!;
            }

            await PauseAsync(50, 200);
        }
    }

    /// <summary>
    /// Returns a token source that simulates an impatient client. With probability 1/<paramref name="hungUpOneIn"/> it is cancelled after a
    /// random delay of up to <paramref name="mostMs"/> milliseconds. Otherwise it is never cancelled.
    /// </summary>
    internal CancellationTokenSource RandomTimeout(int hungUpOneIn, int mostMs) =>
        _random.Next(hungUpOneIn) == 0
            ? new CancellationTokenSource(Between(0, mostMs), cluster.Outside.Clock)
            : new CancellationTokenSource();

    internal TimeSpan Between(int leastMs, int mostMs) => TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs));

    internal Task PauseAsync(int leastMs, int mostMs) => Task.Delay(Between(leastMs, mostMs), cluster.Outside.Clock);
}
