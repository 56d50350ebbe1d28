using System.Collections.Concurrent;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Turns;

namespace LockService.Store.Documents;

/// <summary>Keeps this instance's one <see cref="DocumentRepository{T, TOutcome}"/> for each kind of document. Thread-safe.</summary>
/// <remarks>A second repository for a kind would have its own writers, whose writes would conflict with those of the first.</remarks>
internal sealed class DocumentRepositories(
    DocumentReader reader,
    DocumentCleanup cleanup,
    IdempotentRequests idempotency,
    CommitPipelines pipelines,
    TurnTaking turns,
    BackgroundWork background,
    TimeProvider clock
) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, IAsyncDisposable> _byKind = new();

    /// <summary>Returns the kind's repository. Kinds are identified by their names.</summary>
    internal DocumentRepository<T, TOutcome> GetOrAdd<T, TOutcome>(DocumentFormat<T, TOutcome> format) =>
        (DocumentRepository<T, TOutcome>)
            _byKind.GetOrAdd(format.Name, _ => new DocumentRepository<T, TOutcome>(
                format,
                reader,
                cleanup,
                idempotency,
                pipelines,
                turns,
                background,
                clock
            ));

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable repository in _byKind.Values)
        {
            await repository.DisposeAsync();
        }
    }
}
