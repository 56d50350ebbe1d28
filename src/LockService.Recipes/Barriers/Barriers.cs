using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Barriers: participants wait for one another. When so many as are wanted have come, all of them go on at once, and the next generation begins. A
/// generation lets all of its participants through or none, also if one leaves at the moment at which the last one comes.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/barriers/&lt;name&gt;                          persistent; the generation that gathers: who is there, and where they wait
/// &lt;root&gt;/places/&lt;name&gt;                            ephemeral; where callers of one instance wait
/// &lt;root&gt;/idempotency/&lt;shard&gt;/&lt;generation&gt;       what became of a generation
/// </code>
/// A barrier is a document (<see cref="DocumentDirectory{T, TOutcome}"/>): whoever comes or leaves changes it on its version, so that there is an order.
/// 1. The caller writes itself down. It knows from then on which generation it is in.
/// 2. The last one that was missing ends the generation in the same write, with the list of all who go on, and with the records of requests under keys.
/// 3. The others watch for that end, which stays readable for as long as records are kept: also for callers who look when the next generation has ended.
/// 4. Who leaves crosses themselves out. Before a generation ends, those are crossed out whose instance has died.
/// <para>Lost connection: the document's line finds out what happened, and callers go on waiting. Expired session: they write themselves down again,
/// unless their generation has ended. Cancelled caller: it is crossed out, or has gone through without being told.</para>
/// <para>It does not promise that all hear of it at the same moment, nor that a participant is still alive when the others go on.</para>
/// </remarks>
public sealed class Barriers
{
    /// <summary>The most participants of one generation.</summary>
    public const int MaxParties = 1_000;

    /// <summary>The most bytes of one participant's data as JSON in UTF-8.</summary>
    public const int MaxDataBytes = 4 * 1024;

    /// <summary>The most bytes of all data of one generation: what one participant may bring, times their number.</summary>
    public const int MaxDataBytesTogether = 128 * 1024;

    private readonly BarrierServices _services;
    private readonly OpenFeeds<BarrierEvent> _feeds;

    internal Barriers(RecipeServices services, OpenFeeds<BarrierEvent> feeds)
    {
        (_services, _feeds) = (new BarrierServices(services), feeds);
        services.Sweeps.Add("the barriers", SweepAsync);
    }

    /// <summary>Counts the callers that wait.</summary>
    internal WaiterSeats Seats => _services.Seats;

    /// <summary>
    /// Waits until all participants of a generation are there. A participant that comes twice counts once, and is there as long as one of its callers waits.
    /// </summary>
    /// <param name="name">The barrier; see <see cref="ResourceName"/>.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellation">Leaves.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away. Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">The generation may have gone on with the caller. A repetition under its key is told.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many waiters as it may, or this barrier has as many.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <exception cref="NameTakenException">A participant of this name is there, whom the caller may not be. Nothing was done.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<ArriveResult> ArriveAsync(string name, ArriveOptions options, CancellationToken cancellation)
    {
        ResourceName.ThrowIfInvalid(name);
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return _services.Keyed.RunAsync<ArriveResult>(
            options.Key,
            async (record, deadline) =>
            {
                using WaiterSeats.Seats seat = _services.Draining.IsCancellationRequested
                    ? throw new DrainingException()
                    : _services.Seats.Take(1);
                return await new BarrierArrival(_services, name, options, record).RunAsync(deadline, cancellation).ConfigureAwait(false);
            },
            async (outcome, deadline) =>
                await _services.Endings.FindAsync(name, BarrierStep.Parse(outcome.Json).Generation, deadline).ConfigureAwait(false)
                    is { } ending
                    ? (new ArriveResult.Through(BarrierGeneration.Of(name, ending)), true)
                    : throw new EffectUnknownException("The request was let through, but so long ago that nobody knows with whom.")
        );
    }

    /// <summary>Sends all away who wait; the next generation begins. Goes on after the caller has left.</summary>
    /// <param name="name">The barrier.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away. Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">It may have happened.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task BreakAsync(string name, KeyedRequest? key) => EndAsync(name, key, seen => seen with { IsBroken = true });

    /// <summary>Lets all go on who wait, although others are missing; the next generation begins. Goes on after the caller has left.</summary>
    /// <param name="name">The barrier.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <inheritdoc cref="BreakAsync" path="/exception"/>
    public Task OpenAsync(string name, KeyedRequest? key) => EndAsync(name, key, seen => seen with { Parties = seen.Attendants.Count });

    private Task<bool> EndAsync(string name, KeyedRequest? key, Func<BarrierDocument, BarrierDocument> end)
    {
        ResourceName.ThrowIfInvalid(name);
        return _services.Keyed.RunAsync(
            key,
            async (record, deadline) =>
            {
                await _services.Endings.PrepareAsync(name, deadline).ConfigureAwait(false);
                BarrierDocument? before = (await _services.Documents.GetAsync(name, CancellationToken.None).ConfigureAwait(false)).Content;
                HashSet<string> gone = GoneOf(before, await _services.Presence.LookAsync(deadline).ConfigureAwait(false));
                var change = new DocumentChange<BarrierDocument?, BarrierStep>(End, endsWrite: false, deadline, record);
                await _services.Documents.ChangeAsync(name, change, CancellationToken.None).ConfigureAwait(false);
                return true;

                // Under a key it is recorded even if nobody is there: its repetition must not end the wait of those who come later.
                Applied<BarrierDocument?, BarrierStep> End(DocumentNode<BarrierDocument?> document) =>
                    document.Content?.Without(caller => gone.Contains(caller.Place)) is { IsEmpty: false } seen
                        ? new(true, seen.Next(), new BarrierStep(seen.Id))
                        {
                            EndsWrite = true,
                            Besides = unit => _services.Endings.AddTo(unit, name, end(seen)),
                        }
                        : new(record is not null, document.Content, default);
            },
            _ => true
        );
    }

    /// <summary>Reads who is there. Reflects every change acknowledged before the call.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public async Task<BarrierState> GetAsync(string name, CancellationToken cancellation)
    {
        BarrierDocument? document = (await _services.Documents.GetAsync(name, cancellation).ConfigureAwait(false)).Content;
        if (document is null)
        {
            return new BarrierState(name, null, null, []);
        }

        Deadline deadline = _services.Lanes.NewDeadline();
        GenerationEnd? last =
            document.Turn == 0
                ? null
                : await _services
                    .Endings.FindAsync(name, BarrierDocument.IdOf(document.Life, document.Turn - 1), deadline)
                    .ConfigureAwait(false);
        return BarrierState.Of(name, await _services.WithoutGoneAsync(document, deadline).ConfigureAwait(false), last?.Zxid);
    }

    /// <summary>Lists barriers at which somebody waits, by name, in ordinal order.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="ListPage.MaxLimit"/> barriers at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>Their states, without the number of the last generation.</returns>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<BarrierState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        (var items, string? next) = await _services
            .Documents.ListAsync(new ListPage(prefix, after, limit), cancellation)
            .ConfigureAwait(false);
        IReadOnlySet<string> places = await _services.Presence.LookAsync(_services.Lanes.NewDeadline()).ConfigureAwait(false);
        IEnumerable<BarrierState> states =
            from item in items
            let present = item.Document.Content!.Without(caller => !places.Contains(caller.Place))
            where !present.IsEmpty
            select BarrierState.Of(item.Name, present, null);
        return new Page<BarrierState>([.. states], next);
    }

    /// <summary>Opens a stream of what happens at the barrier; dispose it to stop.</summary>
    /// <param name="name">The barrier.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<BarrierEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellation)
    {
        ResourceName.ThrowIfInvalid(name);
        string path = $"{_services.Options.Root}/{BarrierKind.Instance.Name}/{ResourceName.ToNode(name)}";
        return new Subscription<BarrierEvent>(
            _services,
            await _feeds.ListenAsync(path, () => new BarrierFeed(_services, name, path), cancellation).ConfigureAwait(false),
            async token => new BarrierEvent(BarrierEventType.Resync, name) { State = await GetAsync(name, token).ConfigureAwait(false) },
            lastEventId
        );
    }

    /// <summary>Crosses out those whose instances have died while nobody came, and deletes what barriers leave behind that are used no more.</summary>
    internal async Task SweepAsync(CancellationToken cancellation)
    {
        for (string? after = ""; after is not null; )
        {
            (var items, after) = await _services
                .Documents.ListAsync(new ListPage("", after, ListPage.MaxLimit), cancellation)
                .ConfigureAwait(false);
            IReadOnlySet<string> places = await _services.Presence.LookAsync(_services.Lanes.NewDeadline()).ConfigureAwait(false);
            foreach ((string name, DocumentNode<BarrierDocument?> document) in items)
            {
                HashSet<string> gone = GoneOf(document.Content, places);
                if (gone.Count > 0)
                {
                    var change = new DocumentChange<BarrierDocument?, BarrierStep>(
                        seen => new(true, seen.Content?.Without(caller => gone.Contains(caller.Place)), default),
                        endsWrite: false,
                        _services.Lanes.NewDeadline(),
                        null
                    );
                    await _services.Documents.ChangeAsync(name, change, cancellation).ConfigureAwait(false);
                }
            }
        }

        await _services.Documents.SweepAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Of the places where callers wait those that are gone.</summary>
    /// <param name="document">Was read first.</param>
    /// <param name="places">Those that are there.</param>
    private static HashSet<string> GoneOf(BarrierDocument? document, IReadOnlySet<string> places) =>
        [.. (document?.Callers ?? []).Select(caller => caller.Place).Where(place => !places.Contains(place))];
}

/// <summary>What an arrival asks for.</summary>
public sealed record ArriveOptions
{
    /// <summary>The participant's name; see <see cref="ResourceName"/>.</summary>
    public required string Participant { get; init; }

    /// <summary>Who the caller has proved to be. Default null: nobody has to say who they are.</summary>
    public string? Principal { get; init; }

    /// <summary>Tells whether the caller may be the same participant as one for whom this principal, or nobody known, waits. Default: as any.</summary>
    public Func<string?, bool> MayReplace { get; init; } = _ => true;

    /// <summary>How many participants make a generation. Range 1 to <see cref="Barriers.MaxParties"/>; the same for all of one generation.</summary>
    public required int Parties { get; init; }

    /// <summary>
    /// What the others are to see, as JSON. Default null, <see cref="Barriers.MaxDataBytes"/> at most, and less if there are so many participants that
    /// all together could bring more than <see cref="Barriers.MaxDataBytesTogether"/>.
    /// </summary>
    public ReadOnlyMemory<byte> Data { get; init; } = "null"u8.ToArray();

    /// <summary>How long to wait for the others. Default 1 min, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Under which key the request may be repeated. Default none. A repetition is told of the generation with which the first request went through; without a
    /// key it waits for the next one.
    /// </summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>How many bytes of data a participant may bring to so many parties.</summary>
    public static int MaxDataBytesFor(int parties) => Math.Min(Barriers.MaxDataBytes, Barriers.MaxDataBytesTogether / parties);

    internal void ThrowIfInvalid()
    {
        ResourceName.ThrowIfInvalid(Participant);
        ArgumentOutOfRangeException.ThrowIfLessThan(Parties, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Parties, Barriers.MaxParties);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Data.Length, MaxDataBytesFor(Parties));
        ArgumentOutOfRangeException.ThrowIfLessThan(Wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Wait, TimeSpan.FromMinutes(10));
    }
}

/// <summary>The answer to an arrival: <see cref="Through"/>, <see cref="Incomplete"/> or <see cref="OtherParties"/>.</summary>
public abstract record ArriveResult
{
    private ArriveResult() { }

    /// <summary>All are there, and go on.</summary>
    /// <param name="Generation">Who.</param>
    public sealed record Through(BarrierGeneration Generation) : ArriveResult;

    /// <summary>Others were missing when the time was over, or all were sent away. The caller is not there any more.</summary>
    /// <param name="Arrived">Who was there, the caller included.</param>
    /// <param name="Parties">How many were wanted.</param>
    public sealed record Incomplete(IReadOnlyList<string> Arrived, int Parties) : ArriveResult;

    /// <summary>Those who are there wait for another number of participants. Nothing was done.</summary>
    /// <param name="Parties">Their number.</param>
    public sealed record OtherParties(int Parties) : ArriveResult;

    /// <summary>The request went through before; its record has the answer.</summary>
    internal sealed record Recorded : ArriveResult;
}
