using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Queueing.Upkeep;

/// <summary>Changes of a queue as a whole: its settings, whether it hands out messages, its end.</summary>
internal sealed class QueueChanges(KnownQueue queue, QueueServices services)
{
    /// <summary>Sets the settings on a condition; makes the queue if it does not exist.</summary>
    /// <returns>False if the condition did not hold.</returns>
    internal async Task<bool> SetAsync(
        QueueSettings settings,
        StateCondition condition,
        OutcomeRecord? record,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        using IDisposable turn = await queue.TakeTurnAsync(deadline).ConfigureAwait(false);
        while (true)
        {
            KnownTail? tail = await queue.FindAsync(deadline).ConfigureAwait(false);
            if (!condition.HoldsFor(tail is not null, tail?.Record.Settings.Version))
            {
                return false;
            }

            string? maker = tail is null ? StoreAccount.Current : null;
            await services.Shares.RequireRoomAsync(maker, isNew: true).ConfigureAwait(false);
            QueueTree tree = tail?.Tree ?? QueueTree.New(services.Options.Root, queue.Name);
            AtomicWrite unit = null!;
            KnownTail after = null!;
            CommitResult result = await services
                .Writer.CommitAsync(
                    () =>
                    {
                        unit = new AtomicWrite(tree.Pointer);
                        after = services.Writer.AddTail(unit, tree, tail, (tail?.Record ?? new TailRecord()) with { Settings = settings });
                        record?.AddTo(unit, QueueOutcome.Of([]));
                        return unit;
                    },
                    deadline,
                    cancellation
                )
                .ConfigureAwait(false);
            if (result.Committed)
            {
                queue.Learn(after);
                services.Shares.Charge(maker, unit, result);
            }

            if (result.Committed || result.Part is not null)
            {
                return result.Committed;
            }
        }
    }

    /// <summary>
    /// Lets the queue hand out no more messages, or again. Whatever is leased behind this unit has the count of pauses as its condition, so that no instance
    /// hands out a message that has not heard of it.
    /// </summary>
    /// <returns>False if there is no such queue.</returns>
    internal async Task<bool> PauseAsync(bool pauses, OutcomeRecord? record, Deadline deadline, CancellationToken cancellation)
    {
        using IDisposable turn = await queue.TakeTurnAsync(deadline).ConfigureAwait(false);
        while (await queue.FindAsync(deadline).ConfigureAwait(false) is { } tail)
        {
            int count = tail.Record.Pauses;
            var after = new KnownTail(
                tail.Tree,
                tail.Version + 1,
                tail.Record with
                {
                    Pauses = tail.Record.IsPaused == pauses ? count : count + 1,
                }
            );
            CommitResult result = await services
                .Writer.CommitAsync(
                    () =>
                    {
                        AtomicWrite unit = new AtomicWrite(tail.Tree.Pointer).SetData(tail.Tree.Tail, after.Record.ToBytes(), tail.Version);
                        if (after.Record.Pauses != count)
                        {
                            unit.SetData(tail.Tree.Pauses, default, count);
                        }

                        record?.AddTo(unit, QueueOutcome.Of([]));
                        return unit;
                    },
                    deadline,
                    cancellation
                )
                .ConfigureAwait(false);
            if (result.Committed)
            {
                queue.Learn(after);
            }

            if (result.Committed || result.Part is not null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Ends the queue's life: from then on there is no such queue, whatever remains of it is removed piece by piece.</summary>
    internal async Task<RemoveResult> RemoveAsync(
        StateCondition condition,
        OutcomeRecord? record,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        using IDisposable turn = await queue.TakeTurnAsync(deadline).ConfigureAwait(false);
        while (await queue.FindAsync(deadline).ConfigureAwait(false) is { } tail)
        {
            if (!condition.HoldsFor(exists: true, tail.Record.Settings.Version))
            {
                return RemoveResult.ConditionFailed;
            }

            CommitResult result = await services
                .Writer.CommitAsync(
                    () =>
                    {
                        // The tail is that of this life only, so that it proves that the pointer still points to it. Its version proves that the settings are the same.
                        AtomicWrite unit = new AtomicWrite(tail.Tree.Pointer)
                            .Delete(tail.Tree.Tail, condition.Versions is null ? -1 : tail.Version)
                            .Delete(tail.Tree.Pointer, -1)
                            .Touch(tail.Tree.Pauses);
                        record?.AddTo(unit, QueueOutcome.Of([]));
                        return unit;
                    },
                    deadline,
                    cancellation
                )
                .ConfigureAwait(false);
            if (result.Committed)
            {
                queue.Forget(tail);
                _ = new BacklogRemoval(services).RunInBackgroundAsync(tail.Tree);
            }

            if (result.Committed || result.Part is not null)
            {
                return result.Committed ? RemoveResult.Removed : RemoveResult.NotFound;
            }
        }

        return RemoveResult.NotFound;
    }
}
