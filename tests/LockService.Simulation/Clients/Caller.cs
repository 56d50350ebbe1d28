using System.Security.Cryptography;
using LockService.Recipes;
using LockService.Simulation.Machines;

namespace LockService.Simulation.Clients;

/// <summary>What becomes of a request on its way to an instance.</summary>
internal enum CallFate
{
    /// <summary>It arrives, and so does its answer.</summary>
    Answered,

    /// <summary>The connection breaks before it arrives.</summary>
    Lost,

    /// <summary>The connection breaks when it has arrived.</summary>
    Broken,

    /// <summary>It is carried out, and its answer is lost.</summary>
    Unanswered,
}

/// <summary>
/// The way from clients to instances, as HTTP is one: requests and answers take their time or are lost, callers hang up, and where nobody listens
/// another instance is asked.
/// </summary>
internal sealed class Caller(Agenda agenda, Machine outside, Func<IReadOnlyList<ServiceInstance>> instances)
{
    /// <summary>How long a client waits for an answer beyond the time that it asked the service to wait.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_connectPause = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _unexpected = [];

    /// <summary>Requests so far, repetitions under the same key not counted again.</summary>
    internal int Operations { get; private set; }

    /// <summary>Answers that are not in the contract, one sentence each.</summary>
    internal IReadOnlyList<string> Unexpected => _unexpected;

    internal Func<TimeSpan> Latency { get; set; } = () => TimeSpan.FromMilliseconds(0.2);

    /// <summary>Decides over each request.</summary>
    internal Func<CallFate> Fate { get; set; } = () => CallFate.Answered;

    /// <summary>A request under a key. Each repetition needs a new one.</summary>
    internal static KeyedRequest Key(string scope, string key) => new(scope, key, new byte[SHA256.HashSizeInBytes]);

    /// <summary>Asks an instance.</summary>
    /// <param name="number">Which one, by turns.</param>
    /// <param name="call">What the API does for the request. It is cancelled when the caller is gone.</param>
    /// <param name="wait">How long the service is to wait before it answers.</param>
    /// <param name="repeats">Whether it is a repetition.</param>
    /// <param name="hangUp">The client's own cancellation.</param>
    internal async Task<Answer<T>> AskAsync<T>(
        int number,
        Func<Coordination, CancellationToken, Task<Answer<T>>> call,
        TimeSpan wait = default,
        bool repeats = false,
        CancellationToken hangUp = default
    )
    {
        Operations += repeats ? 0 : 1;
        long patience = agenda.Now + (wait + s_patience).Ticks;
        while (!hangUp.IsCancellationRequested && agenda.Now < patience)
        {
            IReadOnlyList<ServiceInstance> all = instances();
            if (all[number++ % all.Count] is { IsListening: true, Machine.IsAlive: true } instance)
            {
                return await SendAsync(instance, call, new TimeSpan(patience - agenda.Now), hangUp).ConfigureAwait(false);
            }

            await Task.Delay(s_connectPause, outside.Clock, CancellationToken.None).ConfigureAwait(false);
        }

        return default;
    }

    /// <summary>Remembers something that no client should see.</summary>
    internal void Report(string sentence) => _unexpected.Add(sentence);

    private async Task<Answer<T>> SendAsync<T>(
        ServiceInstance instance,
        Func<Coordination, CancellationToken, Task<Answer<T>>> call,
        TimeSpan patience,
        CancellationToken hangUp
    )
    {
        var answer = new TaskCompletionSource<Answer<T>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var aborted = new CancellationTokenSource();
        CallFate fate = Fate();
        void Break()
        {
            answer.TrySetResult(default);
            agenda.After(Latency(), () => instance.Machine.Do(aborted.Cancel));
        }

        if (fate != CallFate.Lost)
        {
            agenda.After(Latency(), () => instance.Machine.Do(() => _ = ServeAsync()));
        }

        if (fate is CallFate.Lost or CallFate.Broken)
        {
            agenda.After(2 * Latency(), Break);
        }

        async Task ServeAsync()
        {
            instance.Serving++;
            Answer<T> given = await CarryAsync(() => call(instance.Coordination, aborted.Token), aborted.Token).ConfigureAwait(false);
            instance.Serving--;
            agenda.After(Latency(), () => answer.TrySetResult(fate == CallFate.Unanswered ? default : given));
        }

        instance.Machine.OnDeath(() => agenda.After(Latency(), () => answer.TrySetResult(default)));
        agenda.After(patience, () =>
        {
            if (!answer.Task.IsCompleted)
            {
                Break();
            }
        });
        using (hangUp.Register(Break))
        {
            return await answer.Task.ConfigureAwait(false);
        }
    }

    /// <summary>What the API makes of the exceptions that the recipes document.</summary>
    private async Task<Answer<T>> CarryAsync<T>(Func<Task<Answer<T>>> call, CancellationToken aborted)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreUnavailableException or DrainingException)
        {
            return new Answer<T>(Answer<T>.Unavailable);
        }
        catch (EffectUnknownException)
        {
            return new Answer<T>(Answer<T>.Unknown);
        }
        catch (TooManyWaitersException)
        {
            return new Answer<T>(Answer<T>.TooMany);
        }
        catch (IdempotencyInProgressException)
        {
            return new Answer<T>(Answer<T>.InProgress);
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            return default;
        }
        catch (Exception e)
        {
            Report(e.ToString());
            return new Answer<T>(Answer<T>.InternalError);
        }
    }
}
