namespace LockService.Api.Http;

/// <summary>
/// Writes response bodies, and bounds the memory of those that clients have not finished reading. Kestrel buffers each write whole, so a
/// large body is written in parts, and counts towards a budget meanwhile.
/// </summary>
/// <param name="maxBytes">The size of each of the two budgets.</param>
/// <param name="callerOf">Returns the principal or address of a request's client.</param>
/// <param name="log">Receives a line for each aborted response.</param>
internal sealed partial class ResponseWriter(
    long maxBytes,
    Func<HttpContext, string> callerOf,
    TimeProvider clock,
    ILogger<ResponseWriter> log
)
{
    /// <summary>Bodies up to this size are not counted, because they fit in the connection's write buffer.</summary>
    internal const int MaxSmallBytes = 64 * 1024;

    /// <summary>The size of each write of a large body.</summary>
    internal const int PartBytes = 16 * 1024;

    /// <summary>The deadline for reading a response. It allows the largest JSON response, about 4 MiB, at 1.2 Mbit/s.</summary>
    internal static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(30);

    /// <summary>How long a body may keep the slot in which it was built. Longer would let slow readers delay other snapshots.</summary>
    internal static readonly TimeSpan SlotTime = TimeSpan.FromMilliseconds(500);

    /// <summary>The budget of JSON responses, including errors.</summary>
    internal UnreadBudget Responses { get; } = new(maxBytes);

    /// <summary>The budget of events and configuration values. It is separate, so that slow watchers cannot block or abort a dequeue.</summary>
    internal UnreadBudget Watchers { get; } = new(maxBytes);

    /// <summary>Writes a body as fast as the client reads it, and aborts the connection if the client is too slow.</summary>
    /// <param name="body">The whole body, or the next events of a stream.</param>
    /// <param name="isWatcher">
    /// Selects the budget <see cref="Watchers"/>, and applies <see cref="ReadingTime"/> to each part. All watchers get a change at the same
    /// moment, so on a shared link they could all miss a deadline for the whole body, again and again.
    /// </param>
    /// <param name="slot">
    /// The slot in which the body was built, or null. The slot bounds a large body until it has been read, or for <see cref="SlotTime"/>,
    /// and only then does the budget take over. Snapshots are built faster than any client reads them, so prompt readers would otherwise
    /// fill the budget.
    /// </param>
    internal static Task WriteAsync(HttpContext context, ReadOnlyMemory<byte> body, bool isWatcher = false, IDisposable? slot = null)
    {
        if (body.Length <= MaxSmallBytes)
        {
            slot?.Dispose();

            // Not cancellable: after a disconnect, Kestrel discards the write.
            return context.Response.BodyWriter.WriteAsync(body, CancellationToken.None).AsTask();
        }

        return context.RequestServices.GetRequiredService<ResponseWriter>().WriteLargeAsync(context, body, isWatcher, slot);
    }

    private async Task WriteLargeAsync(HttpContext context, ReadOnlyMemory<byte> body, bool isWatcher, IDisposable? slot)
    {
        using var abort = new CancellationTokenSource(ReadingTime, clock);
        UnreadBudget budget = isWatcher ? Watchers : Responses;
        string caller = callerOf(context);
        UnreadBudget.Reader? reader = slot is null ? budget.Add(body, caller, abort) : null;
        try
        {
            Task writing = WritePartsAsync();
            if (slot is not null)
            {
                await writing.WaitAsync(SlotTime, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!writing.IsCompleted)
                {
                    reader = budget.Add(body, caller, abort);
                }

                slot.Dispose();
            }

            await writing;
        }
        catch (OperationCanceledException)
        {
            // Handled below, because Kestrel can also end a cancelled write without throwing.
        }
        finally
        {
            reader?.Dispose();
        }

        if (abort.IsCancellationRequested)
        {
            Log.Aborted(log, body.Length, context.TraceIdentifier);
            context.Abort();
        }

        async Task WritePartsAsync()
        {
            for (int from = 0; from < body.Length && !context.RequestAborted.IsCancellationRequested; from += PartBytes)
            {
                await context.Response.BodyWriter.WriteAsync(body.Slice(from, Math.Min(PartBytes, body.Length - from)), abort.Token);
                reader?.RecordProgress();
                if (isWatcher)
                {
                    abort.CancelAfter(ReadingTime);
                }
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Information,
            "Aborted a response of {Bytes} bytes that the client did not read in time (request {RequestId})"
        )]
        internal static partial void Aborted(ILogger log, int bytes, string requestId);
    }
}
