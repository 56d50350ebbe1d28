using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Idempotency;

/// <summary>What is remembered of requests under keys.</summary>
internal static class IdempotencyEndpoints
{
    private static readonly Examples s_examples = new("report")
    {
        Requests = new Dictionary<string, string> { ["forgetRequests"] = """{ "records": ["4f1Zk3pS0aVQyq8mJxE7dT2Lwq0aV3pSyE7dT"] }""" },
        Replies = new Dictionary<string, string>(),
    };

    public static void MapIdempotency(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder records = routes
            .MapGroup("/v1/idempotency")
            .WithTag("Idempotency", "What is remembered of requests under keys.")
            .WithMetadata(s_examples)
            .WithStoreProblems()
            .WithPermission(kind: null);
        records.MapPost("/forget", ForgetAsync).WithName("forgetRequests").WithCommandProblems();
    }

    /// <summary>Forget settled requests</summary>
    /// <remarks>
    /// Each change under an `Idempotency-Key` is remembered for ten minutes at least, and that takes room. Programs that make hundreds of changes a second give the
    /// room back: they collect what `Idempotency-Record` says in the answers, and send a thousand of them at once. Only for requests that were sent once and
    /// answered: a repetition that is still on its way would be carried out again. Each caller can have its own requests forgotten only.
    /// </remarks>
    private static async Task<Results<NoContent, ProblemResult>> ForgetAsync(
        NamelessCommand<ForgetRequest> command,
        HttpContext context,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<int> others = await coordination.ForgetAsync(context.Principal, command.Body.Records, cancellation);
        return others.Count == 0 ? TypedResults.NoContent() : NotYours(others);
    }

    private static InvalidRequest NotYours(IReadOnlyList<int> records)
    {
        var errors = new RequestErrors();
        foreach (int record in records)
        {
            errors.Add($"records[{record}]", ForgetRequest.Rule);
        }

        return new InvalidRequest(errors);
    }
}
