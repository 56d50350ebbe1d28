namespace LockService.Testing.Histories;

/// <summary>
/// Barriers: a generation lets all of its participants through or none, and has as many as were wanted; all of them are told the same; nobody is in two
/// generations; who comes when a generation has gone on is in a later one, with a higher number; and nobody is told that others are missing when all were there.
/// </summary>
public static class BarrierChecker
{
    /// <summary>Checks all barriers.</summary>
    public static CheckReport Check(BarrierHistory history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var violations = new List<string>();
        int generations = 0;
        foreach (IGrouping<string, Arrival> barrier in history.Arrivals.GroupBy(arrival => arrival.Barrier))
        {
            Dictionary<string, Arrival> byName = barrier.ToDictionary(arrival => arrival.Participant);
            Arrival[] through = [.. barrier.Where(arrival => arrival.Passages.Count > 0)];
            violations.AddRange(
                through
                    .Where(arrival => arrival.Passages.Select(passage => passage.Generation).Distinct().Count() > 1)
                    .Select(arrival => $"One arrival went through twice: {arrival}.")
            );
            violations.AddRange(
                barrier
                    .Where(arrival => arrival.Arrived?.Count >= arrival.Parties)
                    .Select(arrival => $"All were there, and did not go on: {arrival}.")
            );

            var lists = new Dictionary<long, IReadOnlyList<string>>();
            foreach (
                (Arrival arrival, Passage passage) in through.SelectMany(arrival => arrival.Passages.Select(passage => (arrival, passage)))
            )
            {
                if (lists.TryAdd(passage.Generation, passage.Participants))
                {
                    violations.AddRange(CheckGeneration(passage, arrival, byName));
                }
                else if (!lists[passage.Generation].SequenceEqual(passage.Participants))
                {
                    violations.Add(
                        $"Generation {passage.Generation} was told differently, with {string.Join(',', lists[passage.Generation])}: {arrival}."
                    );
                }

                if (!passage.Participants.Contains(arrival.Participant))
                {
                    violations.Add($"A participant is not among those it went on with: {arrival}.");
                }
            }

            violations.AddRange(
                lists
                    .SelectMany(list => list.Value.Select(name => (list.Key, Name: name)))
                    .GroupBy(one => one.Name)
                    .Where(same => same.Count() > 1)
                    .Select(same => $"{same.Key} is in the generations {string.Join(" and ", same.Select(one => one.Key))}.")
            );
            violations.AddRange(Falling(through));
            generations += lists.Count;
        }

        return new CheckReport(
            "barriers",
            violations,
            new Dictionary<string, double>
            {
                ["generations"] = generations,
                ["went through"] = history.Arrivals.Count(arrival => arrival.Outcome == CallOutcome.Done),
                ["left"] = history.Arrivals.Count(arrival => arrival.Outcome == CallOutcome.Refused),
                ["left open"] = history.Arrivals.Count(arrival => arrival.Outcome == CallOutcome.Unknown),
            }
        );
    }

    private static IEnumerable<string> CheckGeneration(Passage passage, Arrival told, Dictionary<string, Arrival> byName)
    {
        if (passage.Participants.Distinct().Count() != told.Parties || passage.Participants.Count != told.Parties)
        {
            yield return $"Generation {passage.Generation} has not as many participants as were wanted: {told}.";
        }

        foreach (string name in passage.Participants)
        {
            if (!byName.TryGetValue(name, out Arrival? member))
            {
                yield return $"Nobody called {name} ever came: {told}.";
            }
            else if (member.Parties != told.Parties)
            {
                yield return $"Two who wanted different numbers went on together: {told}, and {member}.";
            }
            else if (member.Outcome == CallOutcome.Refused || member.Passages.Any(other => other.Generation != passage.Generation))
            {
                yield return $"Generation {passage.Generation} went on with one who was told otherwise: {told}, and {member}.";
            }
            else if (member.Invoked > told.Completed)
            {
                yield return $"Generation {passage.Generation} went on before all had come: {told}, and {member}.";
            }
        }
    }

    /// <summary>Goes through those who went on as they came, with the highest generation that was told before.</summary>
    private static IEnumerable<string> Falling(Arrival[] through)
    {
        Arrival[] answered = [.. through.OrderBy(arrival => arrival.Completed)];
        Arrival? highest = null;
        int next = 0;
        foreach (Arrival arrival in through.OrderBy(arrival => arrival.Invoked))
        {
            for (; answered[next].Completed < arrival.Invoked; next++)
            {
                highest =
                    highest is null || answered[next].Passages[0].Generation > highest.Passages[0].Generation ? answered[next] : highest;
            }

            if (highest is not null && arrival.Passages[0].Generation <= highest.Passages[0].Generation)
            {
                yield return $"The generation did not rise from {highest} to {arrival}.";
            }
        }
    }
}
