using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Counters;

/// <summary>Counters of 64 bits.</summary>
internal static class CounterEndpoints
{
    public static void MapCounters(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder counters = routes
            .MapGroup("/v1/counters")
            .WithTag("Counters", "Counters of 64 bits.")
            .WithMetadata(CounterExamples.All)
            .WithStoreProblems()
            .WithPermission("counters");
        counters.MapRead("", ListAsync).WithName("listCounters");
        counters.MapPost("/{name}/increment", IncrementAsync).WithName("incrementCounter").WithCommandProblems().TakingIdempotencyKeys();
        counters.MapRead("/{name}", GetAsync).WithName("getCounter").WithProblems(ProblemKind.TooManyWaiters);
        counters
            .MapPut("/{name}", SetAsync)
            .WithName("setCounter")
            .WithPermission("counters", Verb.Use)
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .TakingReasons();
        counters
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeCounter")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>List counters</summary>
    /// <remarks>
    /// Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last
    /// one. Reflects every change acknowledged before; a page of counters is read in one request.
    /// </remarks>
    private static async Task<Answer<CounterListReply>> ListAsync(
        PageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<CounterState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Counters.ListAsync(prefix, after, limit, cancellation),
            state => state.Name
        );
        return JsonAnswer.Ok(new CounterListReply([.. page.Items.Select(counter => counter.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Add to a counter</summary>
    /// <remarks>
    /// Creates the counter if it does not exist. `by: n` reserves the block `previous + 1` to `value` for the caller. A result out of `min` and
    /// `max`, or of 64 bits, is refused and changes nothing.
    /// </remarks>
    private static async Task<Results<Answer<IncrementReply>, CounterOutOfRange>> IncrementAsync(
        Command<IncrementRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        (string name, IncrementRequest body, KeyedRequest? key) = command;
        var options = new IncrementOptions
        {
            By = body.By,
            Min = body.Min,
            Max = body.Max,
            Initial = body.Initial,
            Key = key,
        };
        IncrementResult result = await coordination.Counters.IncrementAsync(name, options, cancellation);
        return result.InRange
            ? JsonAnswer.Ok(new IncrementReply(name, result.Value, result.Previous))
            : CounterOutOfRange.WhenChanged(name, result.Value);
    }

    /// <summary>Read a counter, or wait for a value</summary>
    /// <remarks>
    /// Linearizable. The ETag is strong and changes with every change of the counter. With `atLeast` or `atMost` it is answered once the counter is so; a
    /// value that it had for a moment only may be missed. With decrements that is a count-down latch. With `If-None-Match` it is 304 if the counter has not
    /// changed, and with `waitMs`, too, only when the time is over.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<CounterReply>, NotModified, CounterNotFound, CounterOutOfRange>> GetAsync(
        NameInPath path,
        CounterQuery query,
        KnownTags known,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        CounterState? counter = await coordination.Counters.WaitAsync(
            path.Name,
            query.AtLeast,
            query.AtMost,
            known.Versions,
            query.Wait,
            cancellation
        );
        return counter is null ? new CounterNotFound(path.Name)
            : counter.Value < query.AtLeast || counter.Value > query.AtMost ? CounterOutOfRange.WhenRead(path.Name, counter.Value)
            : NotModified.IfKnown(known, counter.Version) is { } unchanged ? unchanged
            : Tagged(counter);
    }

    /// <summary>Set a counter</summary>
    /// <remarks>
    /// Creates the counter if it does not exist. With `If-Match` only if it exists and has one of the entity tags, or any (`*`); with
    /// `If-None-Match: *` only if it does not exist.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<CounterReply>, CounterChanged>> SetAsync(
        Command<SetCounterRequest> command,
        Preconditions conditions,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        CounterState? counter = await coordination.Counters.SetAsync(
            command.Name,
            command.Body.Value!.Value,
            conditions.ToCondition(),
            command.Key,
            cancellation
        );
        return counter is null ? new CounterChanged(command.Name) : Tagged(counter);
    }

    /// <summary>Remove a counter</summary>
    /// <remarks>With `If-Match` only if it has one of the entity tags. The next increment creates it again; its version goes on rising.</remarks>
    private static async Task<Results<NoContent, CounterNotFound, CounterChanged>> RemoveAsync(
        NameInPath path,
        Preconditions conditions,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        RemoveResult result = await coordination.Counters.RemoveAsync(path.Name, conditions.ToCondition(), key.Request, cancellation);
        return result switch
        {
            RemoveResult.Removed => TypedResults.NoContent(),
            RemoveResult.NotFound => new CounterNotFound(path.Name),
            _ => new CounterChanged(path.Name),
        };
    }

    private static TaggedAnswer<CounterReply> Tagged(CounterState counter) => new(counter.ToReply(), counter.Version);
}
