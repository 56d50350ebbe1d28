using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>Follows events over all interruptions. Where some may be missing the service tells the whole state, as <c>resync</c>.</summary>
internal sealed class EventStream(ServiceCaller calls, TimeProvider clock)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Ends only with an exception.</summary>
    /// <exception cref="LockServiceException">The service refuses it.</exception>
    internal async IAsyncEnumerable<ServiceEvent<TState, TChange>> FollowAsync<TState, TChange>(
        string path,
        [EnumeratorCancellation] CancellationToken cancellation
    )
        where TState : class
        where TChange : class
    {
        await foreach (SseItem<byte[]> one in FollowAsync(path, cancellation).ConfigureAwait(false))
        {
            yield return one.EventType == "resync"
                ? new(one.EventType, JsonSerializer.Deserialize(one.Data, ContractJson.Of<TState>()), null)
                : new(one.EventType, null, JsonSerializer.Deserialize(one.Data, ContractJson.Of<TChange>()));
        }
    }

    internal async IAsyncEnumerable<SseItem<byte[]>> FollowAsync(string path, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? last = null;
        while (true)
        {
            using (HttpResponseMessage? response = await calls.OpenStreamAsync(path, last, cancellation).ConfigureAwait(false))
            {
                if (response is not null)
                {
                    Stream body = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
                    SseParser<byte[]> parser = SseParser.Create(body, static (_, data) => data.ToArray());
                    IAsyncEnumerator<SseItem<byte[]>> events = parser.EnumerateAsync(cancellation).GetAsyncEnumerator(cancellation);
                    await using (events.ConfigureAwait(false))
                    {
                        while (await HasNextAsync(events, cancellation).ConfigureAwait(false))
                        {
                            last = parser.LastEventId;
                            yield return events.Current;
                        }
                    }
                }
            }

            await Task.Delay(s_pause, clock, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<bool> HasNextAsync(IAsyncEnumerator<SseItem<byte[]>> events, CancellationToken cancellation)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (ServiceCaller.IsSilence(e) && !cancellation.IsCancellationRequested)
        {
            // The connection broke: the next one goes on where this one was.
            return false;
        }
    }
}
