using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Fences for resources that cannot remember the highest fencing token themselves: each remembers it, and lets no lower one pass.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/fences/&lt;resource&gt;   persistent; data = the highest token that passed, as decimal text
/// </code>
/// They are documents (<see cref="DocumentDirectory{T, TOutcome}"/>), with the same promises. Not promised: that the holder still has its lease when
/// it writes to the resource. A fence keeps out who comes late, not who pauses between passing and writing.
/// </remarks>
public sealed class Fences
{
    private readonly DocumentDirectory<long?, CounterOutcome> _documents;
    private long _refused;

    internal Fences(RecipeServices services)
    {
        _documents = new(CounterKind.Fences, services);
        services.Sweeps.Add("the fences", _documents.SweepAsync);
        services.Lanes.Metrics.Meter.CreateObservableCounter(
            "lockservice.fences.refused",
            () => Interlocked.Read(ref _refused),
            "{request}",
            "Tokens that a fence refused: their holders went on after they had lost the lease"
        );
    }

    /// <summary>Passes a fence, which is made by the first one who does.</summary>
    /// <param name="resource">What is to be written to; see <see cref="ResourceName"/>.</param>
    /// <param name="fencingToken">The caller's token.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<FenceResult> PassAsync(string resource, long fencingToken, KeyedRequest? key, CancellationToken cancellation) =>
        _documents.ChangeAsync(
            resource,
            fence => Pass(fence, fencingToken),
            endsWrite: false,
            answer =>
            {
                Interlocked.Add(ref _refused, answer.IsEffective ? 0 : 1);
                return new FenceResult(answer.IsEffective, answer.Outcome.Value!.Value);
            },
            key,
            cancellation
        );

    /// <summary>Forgets a fence: any token may pass then.</summary>
    /// <returns>False if there was none.</returns>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<bool> RemoveAsync(string resource, KeyedRequest? key, CancellationToken cancellation) =>
        _documents.ChangeAsync(
            resource,
            fence => new(fence.Content is not null, null, default),
            endsWrite: false,
            answer => answer.IsEffective,
            key?.Ending(),
            cancellation
        );

    /// <summary>The highest token that passed; null if none did. Linearizable.</summary>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">The node is no fence.</exception>
    public async Task<long?> GetAsync(string resource, CancellationToken cancellation) =>
        (await _documents.GetAsync(resource, cancellation).ConfigureAwait(false)).Content;

    /// <summary>Lists fences by name, in ordinal order.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="Counters.MaxPage"/> fences at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<FenceState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        (var items, string? next) = await _documents.ListAsync(new ListPage(prefix, after, limit), cancellation).ConfigureAwait(false);
        return new Page<FenceState>([.. items.Select(item => new FenceState(item.Name, item.Document.Content!.Value))], next);
    }

    /// <summary>A fence as a part of a change of several resources.</summary>
    internal DocumentParticipant<long?, CounterOutcome> Borrow(string resource) => _documents.Borrow(resource);

    internal static Applied<long?, CounterOutcome> Pass(DocumentNode<long?> fence, long fencingToken)
    {
        long highest = Math.Max(fence.Content ?? fencingToken, fencingToken);
        return new(highest == fencingToken, highest, new CounterOutcome(highest, null));
    }
}

/// <summary>Whether a token may pass.</summary>
/// <param name="Passed">False if a higher one has passed before.</param>
/// <param name="Highest">The highest token that ever passed, this one included.</param>
public readonly record struct FenceResult(bool Passed, long Highest);

/// <summary>A fence.</summary>
/// <param name="Resource">What it is for.</param>
/// <param name="Highest">The highest token that ever passed.</param>
public sealed record FenceState(string Resource, long Highest);
