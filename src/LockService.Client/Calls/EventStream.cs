using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>
/// Reads server-sent events and reconnects after any interruption. If events may have been missed, the service sends the full state as a
/// <c>resync</c> event.
/// </summary>
internal sealed class EventStream(ServiceCaller calls, TimeProvider clock)
{
    private static readonly TimeSpan s_reconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>Streams typed events until the caller cancels or the client is disposed.</summary>
    /// <exception cref="LockServiceException">The service rejected the request.</exception>
    internal async IAsyncEnumerable<ServiceEvent<TState, TChange>> WatchAsync<TState, TChange>(
        string path,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
        where TState : class
        where TChange : class
    {
        await foreach (SseItem<byte[]> item in WatchAsync(path, cancellationToken).ConfigureAwait(false))
        {
            yield return item.EventType == "resync"
                ? new(item.EventType, JsonSerializer.Deserialize(item.Data, ContractJson.Of<TState>()), null)
                : new(item.EventType, null, JsonSerializer.Deserialize(item.Data, ContractJson.Of<TChange>()));
        }
    }

    internal async IAsyncEnumerable<SseItem<byte[]>> WatchAsync(string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stop = new LinkedCancellation(cancellationToken, calls.WaitsEnded);
        IAsyncEnumerator<SseItem<byte[]>> events = ReadAsync(path, stop.Token).GetAsyncEnumerator(stop.Token);
        await using (events.ConfigureAwait(false))
        {
            while (await MoveNextAsync().ConfigureAwait(false))
            {
                yield return events.Current;
            }
        }

        async Task<bool> MoveNextAsync()
        {
            try
            {
                return await events.MoveNextAsync().ConfigureAwait(false);
            }
            catch (OperationCanceledException e)
            {
                throw stop.Translate(e);
            }
        }
    }

    private async IAsyncEnumerable<SseItem<byte[]>> ReadAsync(string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? last = null;
        while (true)
        {
            (HttpResponseMessage, Target)? opened = await calls.OpenStreamAsync(path, last, cancellationToken).ConfigureAwait(false);
            if (opened is (HttpResponseMessage response, Target target))
            {
                using (response)
                {
                    Stream content = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
                    using var body = new SilenceLimitedStream(content, ServiceCaller.MaxSilence);
                    SseParser<byte[]> parser = SseParser.Create(body, static (_, data) => data.ToArray());
                    IAsyncEnumerator<SseItem<byte[]>> events = parser
                        .EnumerateAsync(cancellationToken)
                        .GetAsyncEnumerator(cancellationToken);
                    await using (events.ConfigureAwait(false))
                    {
                        while (await HasNextAsync(events, target, cancellationToken).ConfigureAwait(false))
                        {
                            last = parser.LastEventId;
                            yield return events.Current;
                        }
                    }
                }
            }

            // Jitter keeps the clients of a failed instance from reconnecting together.
            await Task.Delay(s_reconnectDelay * ((1 + Random.Shared.NextDouble()) / 2), clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<bool> HasNextAsync(IAsyncEnumerator<SseItem<byte[]>> events, Target target, CancellationToken cancellationToken)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (ServiceCaller.IsNetworkFailure(e) && !cancellationToken.IsCancellationRequested)
        {
            // The connection broke or went silent. The next one resumes from the last event id.
            calls.StreamFailed(target);
            return false;
        }
    }
}
