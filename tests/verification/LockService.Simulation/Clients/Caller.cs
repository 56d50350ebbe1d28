using System.Security.Cryptography;
using LockService.Recipes;
using LockService.Recipes.Preview.Configuration;
using LockService.Simulation.Machines;
using LockService.Store;
using LockService.Store.Requests;

namespace LockService.Simulation.Clients;

/// <summary>The fault injected into one client request.</summary>
internal enum CallFate
{
    /// <summary>No fault.</summary>
    Answered,

    /// <summary>The connection breaks before the request arrives.</summary>
    Lost,

    /// <summary>The connection breaks after the request has arrived, which cancels its handler.</summary>
    Broken,

    /// <summary>The request is executed, but its response is lost.</summary>
    Unanswered,
}

/// <summary>
/// Simulates the HTTP layer between clients and instances: latency, lost requests and responses, client disconnects, timeouts, and failover
/// to another instance if one is not listening.
/// </summary>
internal sealed class Caller(Scheduler scheduler, Machine outside, Func<IReadOnlyList<ServiceInstance>> instances)
{
    /// <summary>The request timeout, in addition to any wait that the request asks for.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_connectPause = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _unexpected = [];

    /// <summary>The number of requests so far, excluding retries.</summary>
    internal int Operations { get; private set; }

    /// <summary>One message per response that violated the API contract.</summary>
    internal IReadOnlyList<string> Unexpected => _unexpected;

    internal Func<TimeSpan> Latency { get; set; } = () => TimeSpan.FromMilliseconds(0.2);

    /// <summary>Chooses the fault for each request.</summary>
    internal Func<CallFate> Fate { get; set; } = () => CallFate.Answered;

    /// <summary>
    /// Creates the object that carries an idempotency key into a recipe. The object serves only one attempt, so call this again with the
    /// same arguments for each retry.
    /// </summary>
    internal static KeyedRequest Key(string scope, string key) => new(scope, key, new byte[SHA256.HashSizeInBytes]);

    /// <summary>Sends one request.</summary>
    /// <param name="number">The index of the instance to try first, modulo the number of instances.</param>
    /// <param name="call">The request handler, which runs on the instance. Its token is cancelled when the client disconnects.</param>
    /// <param name="wait">How long the request asks the service to wait. It extends the timeout.</param>
    /// <param name="repeats">True for a retry, which is not counted in <see cref="Operations"/>.</param>
    /// <param name="hangUp">Disconnects the client.</param>
    internal async Task<Response<T>> AskAsync<T>(
        int number,
        Func<CoordinationInstance, CancellationToken, Task<Response<T>>> call,
        TimeSpan wait = default,
        bool repeats = false,
        CancellationToken hangUp = default
    )
    {
        Operations += repeats ? 0 : 1;
        long patience = scheduler.Now + (wait + s_timeout).Ticks;
        while (!hangUp.IsCancellationRequested && scheduler.Now < patience)
        {
            IReadOnlyList<ServiceInstance> all = instances();
            if (all[number++ % all.Count] is { IsListening: true, Machine.IsAlive: true } instance)
            {
                return await SendAsync(instance, call, new TimeSpan(patience - scheduler.Now), hangUp);
            }

            await Task.Delay(s_connectPause, outside.Clock, CancellationToken.None);
        }

        return default;
    }

    /// <summary>Adds a message to <see cref="Unexpected"/>.</summary>
    internal void Report(string sentence) => _unexpected.Add(sentence);

    private async Task<Response<T>> SendAsync<T>(
        ServiceInstance instance,
        Func<CoordinationInstance, CancellationToken, Task<Response<T>>> call,
        TimeSpan patience,
        CancellationToken hangUp
    )
    {
        var response = new TaskCompletionSource<Response<T>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var aborted = new CancellationTokenSource();
        CallFate fate = Fate();
        void Break()
        {
            response.TrySetResult(default);
            scheduler.After(Latency(), () => instance.Machine.Do(aborted.Cancel));
        }

        if (fate != CallFate.Lost)
        {
            scheduler.After(Latency(), () => instance.Machine.Do(() => _ = ServeAsync()));
        }

        if (fate is CallFate.Lost or CallFate.Broken)
        {
            scheduler.After(2 * Latency(), Break);
        }

        async Task ServeAsync()
        {
            instance.Serving++;

            // No guarantee may depend on the queue that a read waits in, so any request can be a holder's.
            RequestContext.Current = RequestContext.Current with { Class = (RequestClass)(Operations % 4) };
            Response<T> given = await ExecuteAsync(() => call(instance.Coordination, aborted.Token), aborted.Token);
            instance.Serving--;
            scheduler.After(Latency(), () => response.TrySetResult(fate == CallFate.Unanswered ? default : given));
        }

        instance.Machine.OnDeath(() => scheduler.After(Latency(), () => response.TrySetResult(default)));
        scheduler.After(patience, () =>
        {
            if (!response.Task.IsCompleted)
            {
                Break();
            }
        });
        using (hangUp.Register(Break))
        {
            return await response.Task;
        }
    }

    /// <summary>Runs a handler and maps the recipes' exceptions to status codes, as the API does.</summary>
    private async Task<Response<T>> ExecuteAsync<T>(Func<Task<Response<T>>> call, CancellationToken aborted)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (e is StoreUnavailableException or DrainingException or OverloadedException)
        {
            return new Response<T>(Response<T>.Unavailable);
        }
        catch (OutcomeUnknownException)
        {
            return new Response<T>(Response<T>.Unknown);
        }
        catch (LeaseEndedException)
        {
            return new Response<T>(Response<T>.Ended);
        }
        catch (TooManyWaitersException)
        {
            return new Response<T>(Response<T>.TooMany);
        }
        catch (IdempotencyInProgressException)
        {
            return new Response<T>(Response<T>.InProgress);
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            return default;
        }
        catch (Exception e)
        {
            Report(e.ToString());
            return new Response<T>(Response<T>.InternalError);
        }
    }
}
