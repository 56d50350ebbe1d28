using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Principals;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts.Counters;
using LockService.Recipes.Counters;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Counters;

/// <summary>The endpoints for atomic 64-bit counters.</summary>
internal static class CounterEndpoints
{
    public static void MapCounters(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder counters = routes
            .MapGroup("/v1/counters")
            .WithTag("Counters", "Atomic 64-bit counters.")
            .WithMetadata(CounterExamples.All)
            .WithStoreProblems()
            .WithPermission("counters");
        counters.MapMethods("", Methods.GetAndHead, ListAsync).WithName("listCounters").AllowStaleReads();
        counters.MapPost("/{name}/increment", IncrementAsync).WithName("incrementCounter").WithCommandProblems().WithIdempotencyKey();
        counters.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getCounter").AllowStaleReads().WithWaiting();
        counters
            .MapPut("/{name}", SetAsync)
            .WithName("setCounter")
            .WithPermission("counters", Verb.Use)
            .WithCommandProblems()
            .WithIdempotencyKey()
            .WithReasonParameter();
        counters.MapDelete("/{name}", RemoveAsync).WithName("removeCounter").WithIdempotencyKey().WithReasonParameter();
    }

    /// <summary>List counters</summary>
    /// <remarks>
    /// Returns up to `limit` counters whose names start with `prefix`, sorted by name. To get the next page, pass `next` as `after`. The
    /// page reflects every change that was acknowledged before the request.
    /// </remarks>
    private static async Task<Ok<CounterListReply>> ListAsync(PageQuery query, CounterRecipe counters, CancellationToken cancellationToken)
    {
        Page<CounterState> page = await query.ReadAsync(
            (prefix, after, limit) => counters.ListAsync(prefix, after, limit, cancellationToken),
            state => state.Name
        );
        return TypedResults.Ok(
            new CounterListReply([.. page.Items.Select(counter => counter.ToReply())], page.Next, page.Prefixes, page.UnreadableReplies())
        );
    }

    /// <summary>Increment a counter</summary>
    /// <remarks>
    /// Atomically adds `by` to the counter, and creates the counter if it does not exist. Use `by: n` to reserve the block of n numbers
    /// from `previous + 1` to `value`. An increase above `max`, a decrease below `min` or an overflow of 64 bits fails with
    /// `counter-out-of-range`, and the counter is unchanged. If the counter has no TTL yet, `ttlMs` makes it expire, and the
    /// first increment after the expiry starts from `initial` again. With `max`, that is a quota for a period.
    /// </remarks>
    private static async Task<Results<Ok<IncrementReply>, CounterOutOfRange>> IncrementAsync(
        ResourceRequest<IncrementRequest> request,
        CounterRecipe counters,
        CancellationToken cancellationToken
    )
    {
        (string name, IncrementRequest body, KeyedRequest? key) = request;
        var options = new IncrementOptions
        {
            By = body.By,
            Min = body.Min,
            Max = body.Max,
            Initial = body.Initial,
            Ttl = Durations.FromMilliseconds(body.TtlMs),
            Key = key,
        };
        IncrementResult result = await counters.IncrementAsync(name, options, cancellationToken);
        return result.InRange
            ? TypedResults.Ok(new IncrementReply(name, result.Value, result.Previous, result.ExpiresIn?.ToMilliseconds()))
            : CounterOutOfRange.WhenChanged(name, options, result.Value, result.ExpiresIn);
    }

    /// <summary>Get a counter, or wait for a value</summary>
    /// <remarks>
    /// The read is linearizable, and the `ETag` changes with every write. With `atLeast` or `atMost`, the request waits up to `waitMs` for
    /// the value to be in that range and otherwise fails with `counter-out-of-range`; a value that the counter had only briefly may be
    /// missed. Combined with decrements, this makes a countdown latch. With `If-None-Match`, the request waits up to `waitMs` for a change
    /// and otherwise returns 304. An expired counter does not exist.
    /// </remarks>
    private static async Task<Results<ETagResult<Ok<CounterReply>>, NotModified, ResourceNotFound, CounterOutOfRange>> GetAsync(
        NameInPath path,
        CounterQuery query,
        IfNoneMatchHeader known,
        CounterRecipe counters,
        CancellationToken cancellationToken
    )
    {
        CounterState? counter = await counters.WaitAsync(
            path.Name,
            query.AtLeast,
            query.AtMost,
            known.Versions,
            query.Wait,
            cancellationToken
        );
        if (counter is null)
        {
            return CounterProblems.NotFound(path.Name);
        }

        if (counter.Value < query.AtLeast || counter.Value > query.AtMost)
        {
            return CounterOutOfRange.WhenRead(path.Name, counter.Value, counter.ExpiresIn);
        }

        return NotModified.IfKnown(known, counter.Version) is { } unchanged ? unchanged : Tagged(counter);
    }

    /// <summary>Set a counter</summary>
    /// <remarks>
    /// Sets the value and the TTL, and creates the counter if it does not exist. Without `ttlMs` or `keepTtl`, the counter no longer
    /// expires. For compare-and-set, send the counter's `ETag` in `If-Match`. `If-Match: *` requires that the counter exists, and
    /// `If-None-Match: *` that it does not.
    /// </remarks>
    private static async Task<Results<ETagResult<Ok<CounterReply>>, PreconditionFailed>> SetAsync(
        ResourceRequest<SetCounterRequest> request,
        Preconditions conditions,
        CounterRecipe counters,
        CancellationToken cancellationToken
    )
    {
        CounterState? counter = await counters.SetAsync(
            request.Name,
            request.Body.Value!.Value,
            conditions.ToCondition(),
            request.Key,
            cancellationToken,
            Durations.FromMilliseconds(request.Body.TtlMs),
            keepsTtl: request.Body.KeepTtl == true
        );
        return counter is null ? new PreconditionFailed("counter", request.Name) : Tagged(counter);
    }

    /// <summary>Delete a counter</summary>
    /// <remarks>
    /// Send `If-Match` to delete the counter only if it has not changed. The next increment creates the counter again, with a higher
    /// version than before.
    /// </remarks>
    private static async Task<Results<NoContent, ResourceNotFound, PreconditionFailed>> RemoveAsync(
        NameInPath path,
        Preconditions conditions,
        IdempotencyKeyInHeader key,
        CounterRecipe counters,
        CancellationToken cancellationToken
    )
    {
        RemoveResult result = await counters.RemoveAsync(path.Name, conditions.ToCondition(), key.Request, cancellationToken);
        return result switch
        {
            RemoveResult.Removed => TypedResults.NoContent(),
            RemoveResult.NotFound => CounterProblems.NotFound(path.Name),
            _ => new PreconditionFailed("counter", path.Name),
        };
    }

    private static ETagResult<Ok<CounterReply>> Tagged(CounterState counter) =>
        TypedResults.Ok(counter.ToReply()).WithETag(counter.Version);
}
