namespace LockService.Testing.Histories;

/// <summary>
/// Values that one caller computes for all: one at a time computes, and none while there is a good value. Whoever's lease is over publishes nothing.
/// What is read was published, and was neither replaced nor removed before.
/// </summary>
/// <param name="turns">The turns to compute.</param>
/// <param name="reads">What callers were given.</param>
/// <param name="removals">Removals, those included of which nobody knows.</param>
public sealed class OnceChecker(IReadOnlyList<LoaderTurn> turns, IReadOnlyList<ValueRead> reads, IReadOnlyList<ValueRemoval> removals)
{
    /// <summary>Checks all values.</summary>
    /// <param name="drift">By how much instances' clocks may be wrong.</param>
    /// <param name="early">How much too early a value may be taken for old.</param>
    /// <param name="late">How much too late; null if that is not to be checked, since time may have stood still.</param>
    public CheckReport Check(double drift, TimeSpan early, TimeSpan? late)
    {
        var violations = new List<string>();
        foreach (string key in turns.Select(turn => turn.Key).Distinct())
        {
            LoaderTurn[] here = [.. turns.Where(turn => turn.Key == key).OrderBy(turn => turn.Granted)];
            violations.AddRange(Together(here));
            violations.AddRange(
                here.Where(turn => turn.Outcome == CallOutcome.Done && turn.Value is not null && SuccessorOf(turn) is not null)
                    .Select(turn => $"It published after its lease: {turn}. The next one was {SuccessorOf(turn)}.")
            );
            violations.AddRange(
                from turn in here
                from value in here
                where IsNeedless(turn, value, drift, early)
                select $"It was to compute although there was a good value: {turn}. That was of {value}."
            );
        }

        violations.AddRange(reads.Select(read => Fault(read, drift, late)).OfType<string>());
        return new CheckReport("once", violations, new Dictionary<string, double> { ["turns"] = turns.Count, ["reads"] = reads.Count });
    }

    private IEnumerable<string> Together(LoaderTurn[] here)
    {
        LoaderTurn? last = null;
        foreach (LoaderTurn turn in here.Where(turn => EndOf(turn) > turn.Granted))
        {
            if (last is not null && EndOf(last) > turn.Granted)
            {
                yield return $"Two compute at once: {last}; {turn}.";
            }

            last = last is null || EndOf(turn) > EndOf(last) ? turn : last;
        }
    }

    /// <summary>A removal ends the turn of whoever computes.</summary>
    private TimeSpan EndOf(LoaderTurn turn) =>
        removals
            .Where(removal => removal.Key == turn.Key && !(removal.Completed < turn.Invoked))
            .Select(removal => removal.Invoked)
            .Append(turn.Until)
            .Min();

    /// <summary>Whoever had the next turn before the value was sent; null if there was nobody.</summary>
    private LoaderTurn? SuccessorOf(LoaderTurn turn) =>
        turns.FirstOrDefault(next => next.Key == turn.Key && next.Token > turn.Token && next.Granted < turn.PublishInvoked);

    /// <summary>Whoever has a later turn got it when the value was there: it is published in the transaction that ends the turn before.</summary>
    private bool IsNeedless(LoaderTurn turn, LoaderTurn value, double drift, TimeSpan early) =>
        value is { Value: not null, Outcome: CallOutcome.Done }
        && value.Token < turn.Token
        && turn.Granted < value.PublishInvoked + (value.Keep * (1 - (2 * drift))) - early
        && !turns.Any(other =>
            other.Key == value.Key && other.Value is not null && other.Token > value.Token && other.PublishInvoked < turn.Granted
        )
        && !removals.Any(removal =>
            removal.Key == value.Key && removal.Invoked < turn.Granted && !(removal.Completed < value.PublishInvoked)
        );

    /// <returns>Null if it is in order.</returns>
    private string? Fault(ValueRead read, double drift, TimeSpan? late)
    {
        LoaderTurn? source = turns.FirstOrDefault(turn => turn.Key == read.Key && turn.Value == read.Value);
        string? fault =
            source is null || source.Outcome == CallOutcome.Refused || source.PublishInvoked > read.Completed ? "It was never published"
            : SuccessorOf(source) is not null ? "It was published after its lease"
            : turns.Any(next =>
                next.Key == read.Key
                && next is { Value: not null, Outcome: CallOutcome.Done }
                && next.Token > source.Token
                && next.PublishCompleted < read.Invoked
            )
                ? "It had been replaced"
            : removals.Any(removal => removal.Key == read.Key && removal.Invoked > source.Granted && removal.Completed < read.Invoked)
                ? "It had been removed"
            : source.Outcome == CallOutcome.Done && read.Invoked - source.PublishCompleted > (source.Keep * (1 + (2 * drift))) + late
                ? "It was too old"
            : null;
        return fault is null ? null : $"{fault}: {read}, of {source}.";
    }
}
