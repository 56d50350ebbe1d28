using LockService.Api.Access;
using LockService.Api.Counters;
using LockService.Api.Fences;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Queues;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Transactions;

/// <summary>Several changes at once, or none of them.</summary>
internal static class TransactionEndpoints
{
    public static void MapTransactions(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder transactions = routes
            .MapGroup("/v1/transactions")
            .WithTag("Transactions", "Several changes at once, on conditions: all of them or none.")
            .WithMetadata(TransactionExamples.All)
            .WithStoreProblems()
            .WithPermission(kind: null);
        transactions
            .MapPost("", RunAsync)
            .WithName("runTransaction")
            .WithCommandProblems()
            .WithProblems(ProblemKind.NotFound, QueueProblems.Full)
            .WithProblem<TooManyBoundKeysException>(ProblemKind.InvalidRequest)
            .TakingIdempotencyKeys();
    }

    /// <summary>Change several things at once</summary>
    /// <remarks>
    /// If all conditions of `if` hold, `then` is done, otherwise `else`: all of it in one ZooKeeper transaction. So a consumer acknowledges its message, counts
    /// it and stores its result at once, and only while it still holds its lock. Operations act in order, each on what those before it left. One that is
    /// refused undoes all: the answer is its own problem, with `index`. A transaction of nothing but reads shows one moment.
    /// </remarks>
    private static async Task<Results<Answer<TransactionReply>, CounterOutOfRange, StaleToken, LeaseLost>> RunAsync(
        NamelessCommand<TransactionRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        string caller = CallerAddress.NameOf(context);
        TransactionAnswer result = await coordination.Transactions.RunAsync(
            [.. command.Body.If.Select(condition => condition.ToRecipe())],
            [.. command.Body.Then.Select(operation => operation.ToRecipe(caller))],
            [.. command.Body.Else.Select(operation => operation.ToRecipe(caller))],
            command.Key,
            cancellation
        );
        if (result is TransactionAnswer.Refused refused)
        {
            return Refuse(refused);
        }

        var done = (TransactionAnswer.Done)result;
        IReadOnlyList<TransactionOperationRequest> operations = done.Succeeded ? command.Body.Then : command.Body.Else;
        return JsonAnswer.Ok(
            new TransactionReply(done.Succeeded, [.. operations.Zip(done.Results, (operation, one) => operation.ToReply(one))])
        );
    }

    private static Results<Answer<TransactionReply>, CounterOutOfRange, StaleToken, LeaseLost> Refuse(TransactionAnswer.Refused refused) =>
        (refused.Result.Refusal, refused.Operation) switch
        {
            (OperationRefusal.OutOfRange, TransactionOperation.Increment increment) => CounterOutOfRange
                .WhenChanged(increment.Name, refused.Result.Value!.Value)
                .At(refused.Index),
            (OperationRefusal.StaleToken, TransactionOperation.Pass pass) => new StaleToken(pass.Resource, refused.Result.Value!.Value).At(
                refused.Index
            ),
            (OperationRefusal.QueueFull, TransactionOperation.Enqueue enqueue) => throw new ProblemException(
                new ProblemResult(QueueProblems.Full, $"The queue '{enqueue.Queue}' is full.").At(refused.Index)
            ),
            (OperationRefusal.NotFound, TransactionOperation.DeleteConfig delete) => throw new ProblemException(
                new ProblemResult(ProblemKind.NotFound, $"There is no key '{delete.Key}'.").At(refused.Index)
            ),
            (OperationRefusal.TooLarge, _) => throw new ProblemException(
                new ProblemResult(
                    ProblemKind.TooLarge,
                    "What a request with an Idempotency-Key writes and reads may have 900 KiB together."
                ).At(refused.Index)
            ),
            _ => new LeaseLost().At(refused.Index),
        };

    private static T At<T>(this T problem, int index)
        where T : ProblemResult
    {
        problem.Index = index;
        return problem;
    }
}
