using System.Globalization;
using LockService.Recipes;
using LockService.Simulation.Clients;

namespace LockService.Simulation.Plays;

/// <summary>Sends commands: without keys once; under keys again, through the other instances, until it is known what became of them.</summary>
internal sealed class CommandClient(Cluster cluster, string scope)
{
    private readonly Random _random = cluster.Random;
    private int _keys;

    internal TimeSpan Now => new(cluster.Agenda.Now);

    /// <summary>Sends a command.</summary>
    /// <param name="isKeyed">Whether it has a key.</param>
    /// <param name="call">What the API does for it.</param>
    /// <param name="wait">How long the service is to wait before it answers.</param>
    /// <param name="hangUp">The client's own cancellation.</param>
    /// <returns>Nothing is known if it was refused only after an attempt without an answer: a copy may still be on its way.</returns>
    internal async Task<Answer<T>> AskAsync<T>(
        bool isKeyed,
        Func<Coordination, KeyedRequest?, CancellationToken, Task<Answer<T>>> call,
        TimeSpan wait = default,
        CancellationToken hangUp = default
    )
    {
        string? key = isKeyed ? string.Create(CultureInfo.InvariantCulture, $"{scope}-{++_keys}") : null;
        int instance = _random.Next(cluster.Instances.Length);
        TimeSpan first = Now;
        Answer<T> answer = await SendAsync(repeats: false).ConfigureAwait(false);
        bool wasOpen = answer.IsOpen;
        while (isKeyed && answer.NeedsRepetition && !hangUp.IsCancellationRequested && Now - first < cluster.Retention / 2)
        {
            await PauseAsync(10, 200).ConfigureAwait(false);
            answer = await SendAsync(repeats: true).ConfigureAwait(false);
            wasOpen |= answer.IsOpen;
        }

        return wasOpen && answer.Status != Answer<T>.Ok ? default : answer;

        Task<Answer<T>> SendAsync(bool repeats) =>
            cluster.Caller.AskAsync(
                instance++,
                (service, aborted) => call(service, key is null ? null : Caller.Key(scope, key), aborted),
                wait,
                repeats,
                hangUp
            );
    }

    /// <summary>Asks again and again until there is an answer; only when nothing breaks any more.</summary>
    internal async Task<T> KnowAsync<T>(Func<Coordination, CancellationToken, Task<T>> call)
    {
        while (true)
        {
            Answer<T> answer = await AskAsync(isKeyed: false, async (service, _, aborted) =>
                    new Answer<T>(Answer<T>.Ok, await call(service, aborted).ConfigureAwait(false))
                )
                .ConfigureAwait(false);
            if (answer.Status == Answer<T>.Ok)
            {
                return answer.Value!;
            }

            await PauseAsync(50, 200).ConfigureAwait(false);
        }
    }

    /// <summary>Hangs up some requests after a while.</summary>
    internal CancellationTokenSource Patience(int hungUpOneIn, int mostMs) =>
        _random.Next(hungUpOneIn) == 0
            ? new CancellationTokenSource(Between(0, mostMs), cluster.Outside.Clock)
            : new CancellationTokenSource();

    internal TimeSpan Between(int leastMs, int mostMs) => TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs));

    internal Task PauseAsync(int leastMs, int mostMs) => Task.Delay(Between(leastMs, mostMs), cluster.Outside.Clock);
}
