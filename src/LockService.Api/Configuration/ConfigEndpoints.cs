using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Configuration;

/// <summary>Versioned configuration that many follow.</summary>
internal static class ConfigEndpoints
{
    public static void MapConfig(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder config = routes
            .MapGroup("/v1/config")
            .WithTag("Configuration", "Versioned bodies of any type, followed by many.")
            .WithMetadata(ConfigExamples.All)
            .WithStoreProblems()
            .WithPermission("config");
        config
            .MapPut("/{name}", PutAsync)
            .WithName("putConfig")
            .WithPermission("config", Verb.Use)
            .WithCommandProblems()
            .WithProblem<LeaseEndedException>(ProblemKind.LeaseLost)
            .WithProblem<TooManyBoundKeysException>(ProblemKind.InvalidRequest)
            .TakingIdempotencyKeys();
        config.MapRead("/{name}", GetAsync).WithName("getConfig").WithProblems(ProblemKind.TooManyWaiters, ProblemKind.TooLarge);
        config.MapRead("/{name}/history", ListVersionsAsync).WithName("getConfigHistory");
        config
            .MapPost("/{name}/rollback", RollBackAsync)
            .WithName("rollBackConfig")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .TakingReasons();
        config
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeConfig")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        config.MapRead("", ListAsync).WithName("listConfig").WithProblems(ProblemKind.TooManyWaiters).AddEndpointFilter(FollowIfAskedAsync);
    }

    /// <summary>Set a configuration key</summary>
    /// <remarks>
    /// The body is kept as it is, up to 32 MiB: `curl -T app.json`. With `If-Match` only if the key has one of the entity tags, or any (`*`); with `If-None-Match: *` only if
    /// it does not exist. Answered with 201 if it did not. Without a content type a body counts as `application/json` if it is, and else as
    /// `application/octet-stream`. With `leaseId` the key goes with that lease; each change says anew whether it does.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<ConfigReply>, TaggedCreation<ConfigReply>, ConfigChanged>> PutAsync(
        AnyBody body,
        Preconditions conditions,
        CommentInQuery comment,
        LeaseInQuery lease,
        Coordination coordination,
        HttpContext context
    )
    {
        var value = new NewConfig(body.Bytes, body.ContentType, CallerAddress.NameOf(context), comment.Text) { LeaseId = lease.LeaseId };
        ConfigState? state = await coordination.Configuration.PutAsync(body.Name, value, conditions.ToCondition(), body.Key);
        return state is null ? new ConfigChanged(body.Name)
            : state.Version == 1 ? new TaggedCreation<ConfigReply>(state.ToReply(), state.Tag)
            : new TaggedAnswer<ConfigReply>(state.ToReply(), state.Tag);
    }

    /// <summary>Get a configuration key, or wait for a change of it</summary>
    /// <remarks>
    /// Linearizable; the body as it was put. With `If-None-Match` it is 304 if nothing has changed, and with `waitMs`, too, only when the time is over: a long
    /// poll that misses no change. A removal is one, and answers 404 at once. A key that you have never seen and that does not exist is waited for. An earlier
    /// version has an entity tag of its own, on which the key cannot be changed.
    /// </remarks>
    private static async Task<Results<BodyAnswer, NotModified, ConfigNotFound>> GetAsync(
        NameInPath path,
        ConfigQuery query,
        KnownTags known,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        // Whoever has whatever there is has what there is at this moment, and may wait for something else.
        IReadOnlyList<long>? versions =
            !known.AreAny ? known.Versions
            : await coordination.Configuration.GetAsync(path.Name, version: null, known: null, TimeSpan.Zero, cancellation) is { } present
                ? [present.State.Tag]
            : null;
        ConfigValue? value = await coordination.Configuration.GetAsync(path.Name, query.Version, versions, query.Wait, cancellation);
        if (value is null)
        {
            return new ConfigNotFound(path.Name, query.Version);
        }

        string tag = query.Version is null ? value.State.EntityTag() : value.State.EntityTagOfVersion();
        return value is { Body: null, Pieces: null } || (query.Version is not null && known.Have(tag))
            ? new NotModified(tag)
            : new BodyAnswer(value, tag);
    }

    /// <summary>List the versions of a configuration key</summary>
    /// <remarks>The last 20 at least, newest first. `GET` with `?version=` has their bodies.</remarks>
    private static async Task<Results<Answer<ConfigHistoryReply>, ConfigNotFound>> ListVersionsAsync(
        NameInPath path,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Configuration.ListVersionsAsync(path.Name, cancellation) is { } versions
            ? JsonAnswer.Ok(new ConfigHistoryReply([.. versions.Select(version => version.ToReply())]))
            : new ConfigNotFound(path.Name, version: null);

    /// <summary>Make an earlier version the newest one</summary>
    /// <remarks>Its body is put again, as a version of its own. With `If-Match` only if the key has one of the entity tags.</remarks>
    private static async Task<Results<TaggedAnswer<ConfigReply>, ConfigNotFound, ConfigChanged>> RollBackAsync(
        Command<RollbackRequest> command,
        Preconditions conditions,
        Coordination coordination,
        HttpContext context
    )
    {
        long version = command.Body.Version!.Value;
        return await coordination.Configuration.RollBackAsync(
            command.Name,
            version,
            CallerAddress.NameOf(context),
            conditions.ToCondition(),
            command.Key
        ) switch
        {
            RollBackResult.Done(var state) => new TaggedAnswer<ConfigReply>(state.ToReply(), state.Tag),
            RollBackResult.NotFound => new ConfigNotFound(command.Name, version),
            _ => new ConfigChanged(command.Name),
        };
    }

    /// <summary>Remove a configuration key</summary>
    /// <remarks>With its history. With `If-Match` only if it has one of the entity tags.</remarks>
    private static async Task<Results<NoContent, ConfigNotFound, ConfigChanged>> RemoveAsync(
        NameInPath path,
        Preconditions conditions,
        KeyInHeader key,
        Coordination coordination
    ) =>
        await coordination.Configuration.RemoveAsync(path.Name, conditions.ToCondition(), key.Request) switch
        {
            RemoveResult.Removed => TypedResults.NoContent(),
            RemoveResult.NotFound => new ConfigNotFound(path.Name, version: null),
            _ => new ConfigChanged(path.Name),
        };

    /// <summary>List configuration keys, or follow them</summary>
    /// <remarks>
    /// Sorted by name, up to `limit` of those that begin with `prefix`, all as they were at one moment; with `values=true` each with its body, if that has up to 512 KiB, and the
    /// page ends early at 4 MiB. `next` is what to give as `after` for the next page, null on the last one. With `Accept: text/event-stream` the answer is a stream
    /// of server-sent events: `set`, `removed`, and `resync` with all keys, which comes first and wherever some may be missing. These have no bodies.
    /// </remarks>
    private static async Task<Answer<ConfigListReply>> ListAsync(
        PageQuery query,
        ValuesInQuery values,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<ConfigValue> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Configuration.ListAsync(prefix, after, limit, values.AreWanted, cancellation),
            item => item.State.Key,
            values.AreWanted
        );
        return JsonAnswer.Ok(page.ToReply());
    }

    /// <summary>The same route answers those who want to be told of changes.</summary>
    private static async ValueTask<object?> FollowIfAskedAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        HttpContext context = call.HttpContext;
        if (
            !context
                .Request.GetTypedHeaders()
                .Accept.Any(type => type.MediaType.Equals(EventStream.ContentType, StringComparison.OrdinalIgnoreCase))
        )
        {
            return await next(call);
        }

        LastEventId last = await LastEventId.BindAsync(context);
        Recipes.Configuration configuration = context.RequestServices.GetRequiredService<Coordination>().Configuration;
        Subscription<ConfigEvent> events = await call.GetArgument<PageQuery>(0)
            .FollowAsync((prefix, mayRead) => configuration.ListenAsync(prefix, mayRead, last.Value, context.RequestAborted));
        return events.ToStream();
    }
}
