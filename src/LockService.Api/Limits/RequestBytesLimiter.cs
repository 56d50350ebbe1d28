using LockService.Api.Connections;
using LockService.Api.Problems;
using LockService.Store.Requests;

namespace LockService.Api.Limits;

/// <summary>
/// Admits a request by the size of its body, which is known before the body is parsed, and which bounds both the cost of parsing and the
/// number of lease ids. One client can therefore fill neither the thread pool's queue nor the store's queues, even with invalid requests.
/// </summary>
/// <remarks>
/// A request waits only after its body has arrived, so a slow client holds no slot. A holder's request keeps its slot until its response
/// starts. Any other request keeps it only while it is in the thread pool's queue, because the <see cref="LoadSheddingFilter"/> bounds its
/// work. New work, acks and the other requests of holders have separate slots, so neither of the first two delays a renewal here.
/// </remarks>
/// <param name="queueTime">How long a request may wait for its slot.</param>
internal sealed class RequestBytesLimiter(TimeSpan queueTime)
{
    /// <summary>What one client may have in progress: about a thousand requests for one lease each, or two full batches.</summary>
    internal const int BytesOfOneClient = 64 * 1024;

    /// <summary>A larger body counts as this much, so that it leaves capacity for its client's other requests.</summary>
    private const int MaxBytes = BytesOfOneClient / 2;

    private const int MinHolderBytes = 64;

    /// <summary>Higher than for holders, because these slots are not held during a round trip, and so few of them suffice.</summary>
    private const int MinUnparsedBytes = 256;

    /// <summary>A parsed body counts as this fraction of its size, so one client can have 4 MiB of values in progress.</summary>
    private const int ParsedBytesDivisor = 64;

    /// <summary>
    /// An ack is one write however many messages it has, so it counts as at most this many ids. A client then has about 115 full acks in
    /// progress. With fewer, the acks of 400 consumers time out here. With more, they time out in the backlog of writes that they form.
    /// </summary>
    private const int MaxIdsOfAck = 8;

    internal FairLimiter Holders { get; } = new(4 * BytesOfOneClient, BytesOfOneClient);

    internal FairLimiter Acks { get; } = new(3 * BytesOfOneClient / 2, BytesOfOneClient);

    internal FairLimiter Unparsed { get; } = new(4 * BytesOfOneClient, BytesOfOneClient);

    /// <summary>Waits until a request whose body has arrived may be parsed.</summary>
    /// <returns>The rejection, or null if the request is admitted.</returns>
    internal async ValueTask<ProblemResult?> AdmitAsync(HttpContext context, long bodyBytes)
    {
        RequestContext request = RequestContext.Current;
        if (request.IsHolder)
        {
            bool isAck = request.Class == RequestClass.Ack;
            FairLimiter limiter = isAck ? Acks : Holders;
            LimiterSlot held = limiter.Request(request.Client, (int)Math.Clamp(bodyBytes, MinHolderBytes, MaxBytes));
            held.HoldUntilResponse(context);
            context.Features.Set(new HolderSlotFeature(held, bodyBytes, MaxIds: isAck ? MaxIdsOfAck : int.MaxValue));
            bool isAdmitted = await WaitAndYieldAsync(held, context);
            return isAdmitted ? null : Rejection.OfOverload(isAck ? AdmissionLimit.AckRequests : AdmissionLimit.HolderRequests);
        }

        using LimiterSlot slot = Unparsed.Request(request.Client, (int)Math.Clamp(bodyBytes, MinUnparsedBytes, MaxBytes));
        bool mayParse = await WaitAndYieldAsync(slot, context);
        return mayParse ? null : Rejection.OfOverload(AdmissionLimit.UnparsedRequests);
    }

    /// <summary>Reduces the slot of a holder's request, whose body has been parsed, to the weight of its lease ids.</summary>
    /// <remarks>
    /// A body can be large because of a value, such as a published result or a member's data. At their full weight, two such requests would
    /// fill their client's share for a round trip, and its renewals would wait behind all the others.
    /// </remarks>
    internal static void OnParsed(HttpContext context, int leaseIds)
    {
        if (context.Features.Get<HolderSlotFeature>() is { } holder)
        {
            int weightOfIds = Math.Clamp(leaseIds, 1, holder.MaxIds) * MinHolderBytes;
            holder.Slot.ReduceTo(Math.Max(weightOfIds, (int)(holder.BodyBytes / ParsedBytesDivisor)));
        }
    }

    /// <summary>
    /// Middleware for a request that ends without ever leaving its thread, such as a 403. Kestrel would serve the connection's next
    /// pipelined request on the same thread, and so could starve all other connections. The connection therefore waits for a slot after
    /// the response has been sent.
    /// </summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        Task serving = next(context);
        if (serving.IsCompleted)
        {
            context.Response.OnCompleted(YieldThreadAsync, context);
        }

        return serving;
    }

    private async Task YieldThreadAsync(object state)
    {
        var context = (HttpContext)state;
        using LimiterSlot slot = Unparsed.Request(CallerAddress.NameOf(context), MinUnparsedBytes);
        await WaitAndYieldAsync(slot, context);
    }

    private async ValueTask<bool> WaitAndYieldAsync(LimiterSlot slot, HttpContext context)
    {
        if (!await slot.WaitAsync(queueTime, context))
        {
            return false;
        }

        // An invalid request ends without awaiting, so the limit is reached only if the slot is held in the thread pool's global queue.
        // A request that has waited must go there too: it resumes from a thread's local queue, which is served before the global one.
        await Task.Yield();
        return true;
    }

    private sealed record HolderSlotFeature(LimiterSlot Slot, long BodyBytes, int MaxIds);
}
