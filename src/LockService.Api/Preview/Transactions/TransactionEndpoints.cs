using LockService.Api.Access;
using LockService.Api.Audit;
using LockService.Api.Connections;
using LockService.Api.Counters;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Queues;
using LockService.Api.Requests;
using LockService.Api.Settings;
using LockService.Contracts.Preview.Transactions;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview.Transactions;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Options;

namespace LockService.Api.Preview.Transactions;

/// <summary>The endpoint for transactions across several resources.</summary>
internal static class TransactionEndpoints
{
    public static void MapTransactions(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder transactions = routes
            .MapGroup("/v1/transactions")
            .WithPreviewTag(PreviewFeatures.Transactions, "Transactions", "Atomic, conditional changes across several resources.")
            .WithMetadata(TransactionExamples.All)
            .WithStoreProblems()
            .WithPermission(kind: null);
        transactions
            .MapPost("", RunAsync)
            .WithName("runTransaction")
            .WithCommandProblems()
            .WithProblems(ProblemKind.NotFound, QueueProblems.Full)
            .WithProblem<TooManyBoundKeysException>(ProblemKind.InvalidRequest)
            .WithIdempotencyKey();
    }

    /// <summary>Run a transaction</summary>
    /// <remarks>
    /// Applies the operations in `then` if all conditions in `if` are met, and otherwise those in `else`, in one atomic ZooKeeper
    /// transaction. For example, a consumer can acknowledge a message, increment a counter and store a result together, and only while it
    /// holds a lock. Operations run in order, and each sees the effects of the preceding ones. If one fails, nothing is applied, and the
    /// response is that operation's error with its `index`. A read-only transaction returns a consistent snapshot.
    /// </remarks>
    private static async Task<Results<Ok<TransactionReply>, CounterOutOfRange, LeaseLost>> RunAsync(
        BodyOnlyRequest<TransactionRequest> request,
        TransactionRecipe transactions,
        IOptions<FeatureOptions> features,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        if (features.Value.Disabled.HasFlag(PreviewFeatures.Configuration) && UsesConfiguration(request.Body))
        {
            throw new ProblemException(new RequiredFeatureMetadata(PreviewFeatures.Configuration).ToProblem());
        }

        string caller = CallerAddress.NameOf(context);
        string? traceparent = QueueTranslation.TraceparentOf(context);
        TransactionOperation[] then = [.. request.Body.Then.Select(operation => operation.ToRecipe(caller, traceparent))];
        TransactionOperation[] otherwise = [.. request.Body.Else.Select(operation => operation.ToRecipe(caller, traceparent))];

        // If the outcome stays unknown, either branch may have been applied.
        Audit(context, [.. request.Body.Then, .. request.Body.Else]);
        TransactionAnswer result = await transactions.RunAsync(
            [.. request.Body.If.Select(condition => condition.ToRecipe())],
            then,
            otherwise,
            request.Key,
            cancellationToken
        );
        if (result is TransactionAnswer.Rejected rejected)
        {
            bool isInThen = then.ElementAtOrDefault(rejected.Index) == rejected.Operation;
            Audit(context, [(isInThen ? request.Body.Then : request.Body.Else)[rejected.Index]]);
            return Reject(rejected);
        }

        var done = (TransactionAnswer.Done)result;
        IReadOnlyList<TransactionOperationRequest> operations = done.Succeeded ? request.Body.Then : request.Body.Else;
        Audit(context, operations);
        return TypedResults.Ok(
            new TransactionReply(done.Succeeded, [.. operations.Zip(done.Results, (operation, outcome) => operation.ToReply(outcome))])
        );
    }

    private static void Audit(HttpContext context, IEnumerable<TransactionOperationRequest> operations) =>
        context.Features.Set(new AuditedOperations([.. operations.Select(ToAudited).OfType<AuditedOperation>()]));

    private static AuditedOperation? ToAudited(TransactionOperationRequest operation) =>
        operation switch
        {
            { Increment: { } increment } => new("increment", "counters", increment.Counter),
            { SetCounter: { } set } => new("PUT", "counters", set.Counter),
            { Enqueue: { } enqueue } => new("enqueue", "queues", enqueue.Queue),
            { Ack: { } ack } => new("ack", "queues", ack.Queue),
            { PutConfig: { } put } => new("PUT", "config", put.Key, put.Comment),
            { DeleteConfig: { } delete } => new("DELETE", "config", delete.Key),
            { Release: { } release } when LeaseId.ParseResource(release.LeaseId) is var (kind, name) => new("release", kind, name),
            _ => null,
        };

    /// <summary>Checks both branches, so that a rejection does not depend on the state that the conditions read.</summary>
    private static bool UsesConfiguration(TransactionRequest request) =>
        request.If.Any(condition => condition.Config is not null)
        || request
            .Then.Concat(request.Else)
            .Any(operation => operation is { PutConfig: not null } or { DeleteConfig: not null } or { Read.Config: not null });

    private static Results<Ok<TransactionReply>, CounterOutOfRange, LeaseLost> Reject(TransactionAnswer.Rejected rejected) =>
        (rejected.Result.Rejection, rejected.Operation) switch
        {
            (OperationRejection.OutOfRange, TransactionOperation.Increment increment) => CounterOutOfRange
                .WhenChanged(increment.Name, increment.Options, rejected.Result.Value!.Value, rejected.Result.ExpiresIn)
                .At(rejected.Index),
            (OperationRejection.QueueFull, TransactionOperation.Enqueue enqueue) => throw new ProblemException(
                new ProblemResult(QueueProblems.Full, $"The queue '{enqueue.Queue}' is full.").At(rejected.Index)
            ),
            (OperationRejection.NotFound, TransactionOperation.DeleteConfig delete) => throw new ProblemException(
                new ProblemResult(ProblemKind.NotFound, $"The key '{delete.Key}' does not exist.").At(rejected.Index)
            ),
            (OperationRejection.TooLarge, _) => throw new ProblemException(
                new ProblemResult(
                    ProblemKind.TooLarge,
                    "With an Idempotency-Key, the data that a transaction reads and writes must not exceed 900 KiB in total."
                ).At(rejected.Index)
            ),
            _ => new LeaseLost().At(rejected.Index),
        };

    private static T At<T>(this T problem, int index)
        where T : ProblemResult
    {
        problem.Index = index;
        return problem;
    }
}
