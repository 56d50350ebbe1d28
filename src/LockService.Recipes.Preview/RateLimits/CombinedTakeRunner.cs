using System.Text.Json;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>Commits the steps of a take from several limits, and waits between them. Thread-safe.</summary>
internal sealed class CombinedTakeRunner(
    DocumentDirectories directories,
    TokenWaits waits,
    TransactionRunner transactions,
    CommitPipelines pipelines,
    SharedClock sharedClock,
    TimeProvider clock
)
{
    private readonly DocumentDirectory<RateLimit?, TakeOutcome> _documents = directories.GetOrAdd(RateLimitKind.Instance);

    /// <summary>Runs the steps of a <see cref="CombinedTake"/>, and returns the last one. Only a completed take writes the record.</summary>
    internal async Task<TakeStep> RunAsync(
        IReadOnlyList<(string Name, TakeOptions Options)> limits,
        RefundListener refunds,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        long started = clock.GetTimestamp();
        TakeStep step = await CommitStepAsync(limits, due: null, waited: TimeSpan.Zero, record, deadline, cancellationToken);
        while (step.Reserved is { } index)
        {
            step.Outcomes[index] = (
                await waits.WaitUntilDueAsync([limits[index]], [step.Outcomes[index]], refunds, key: null, cancellationToken)
            )[0];
            try
            {
                await sharedClock.KnownAsync(CancellationToken.None);
                step = await CommitStepAsync(
                    limits,
                    step,
                    clock.GetElapsedTime(started),
                    record,
                    pipelines.NewDeadline(),
                    CancellationToken.None
                );
            }
            catch (CoordinationException e) when (e is not OutcomeUnknownException)
            {
                throw new OutcomeUnknownException(
                    $"Tokens were reserved in '{limits[index].Name}', but the take could not be completed.",
                    e
                );
            }
        }

        return step;
    }

    private async Task<TakeStep> CommitStepAsync(
        IReadOnlyList<(string Name, TakeOptions Options)> limits,
        TakeStep? due,
        TimeSpan waited,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken withdrawal
    )
    {
        DocumentParticipant<RateLimit?, TakeOutcome>[] documents = [.. limits.Select(limit => _documents.Enlist(limit.Name))];
        TakeOptions[] remaining =
        [
            .. limits.Select(limit =>
                limit.Options with
                {
                    Wait = limit.Options.Wait > waited ? limit.Options.Wait - waited : TimeSpan.Zero,
                }
            ),
        ];
        (TakeStep step, CommitResult? written) = await transactions.RunAsync(
            documents,
            Decide,
            AddOperations,
            deadline,
            CancellationToken.None
        );

        // If the step had an effect but was not written, a duplicate of the request has created the idempotency record.
        return written is null ? step with { IsTaken = false, Reserved = null } : step;

        (bool Commits, TakeStep Step) Decide()
        {
            withdrawal.ThrowIfCancellationRequested();
            TakeStep decided = CombinedTake.Decide(remaining, documents, due, RateLimitTime.Latest(sharedClock));
            return (decided.HasEffect, decided);
        }

        void AddOperations(AtomicWrite write, TakeStep decided)
        {
            if (decided.IsRefunded)
            {
                waits.AddRefundNotice(write);
            }

            if (record is not null && (decided.IsTaken || decided.Reserved is not null))
            {
                record.IsProvisional = !decided.IsTaken;
                record.AddTo(write, JsonSerializer.SerializeToUtf8Bytes(decided.Outcomes, TakeOutcomeJson.Default.TakeOutcomeArray));
            }
        }
    }
}
