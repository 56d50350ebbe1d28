namespace LockService.Testing.Histories;

/// <summary>
/// Configuration: for each key there is an order of all requests that explains every answer, and in which nothing comes before what was over when it
/// was sent. So versions have no gaps, and each body that was read was put as that version. An entity tag means one state, and rises. A watcher is never told
/// an older state after a newer one, and the newest at last.
/// </summary>
public static class ConfigChecker
{
    /// <summary>Checks all keys.</summary>
    /// <param name="operations">What happened; requests that surely had no effect and told nothing are left out.</param>
    /// <param name="sightings">What watchers were told.</param>
    /// <param name="last">The entity tag of each watched key when all was over; 0 for none.</param>
    public static CheckReport Check(
        IReadOnlyList<ConfigOperation> operations,
        IReadOnlyList<ConfigSighting> sightings,
        IReadOnlyDictionary<string, long> last
    )
    {
        ArgumentNullException.ThrowIfNull(operations);
        ArgumentNullException.ThrowIfNull(sightings);
        ArgumentNullException.ThrowIfNull(last);
        var violations = new List<string>();
        int undecided = 0;
        foreach (IGrouping<string, ConfigOperation> key in operations.GroupBy(operation => operation.Key))
        {
            var order = new ConfigOrder([.. key]);
            bool? isFound = order.Find();
            undecided += isFound is null ? 1 : 0;
            if (isFound == false)
            {
                violations.Add($"No order explains all answers; at most {order.Longest} requests, and not this one: {order.Obstacle}.");
            }

            violations.AddRange(Tags([.. key.Where(operation => operation.Tag > 0)]));
        }

        violations.AddRange(sightings.GroupBy(sighting => (sighting.Watcher, sighting.Key)).SelectMany(one => Backwards([.. one], last)));
        return new CheckReport(
            "configuration",
            violations,
            new Dictionary<string, double>
            {
                ["requests"] = operations.Count,
                ["sightings"] = sightings.Count,
                ["undecided"] = undecided,
            }
        );
    }

    private static IEnumerable<string> Tags(ConfigOperation[] told)
    {
        foreach (IGrouping<long, ConfigOperation> tag in told.GroupBy(operation => operation.Tag))
        {
            if (tag.Select(operation => operation.Version).Distinct().Count() > 1)
            {
                yield return $"One entity tag has several versions: {string.Join("; ", tag)}.";
            }
        }

        ConfigOperation[] answered = [.. told.OrderBy(operation => operation.Completed)];
        ConfigOperation? highest = null;
        int next = 0;
        foreach (ConfigOperation operation in told.OrderBy(operation => operation.Invoked))
        {
            for (; answered[next].Completed < operation.Invoked; next++)
            {
                highest = highest is null || answered[next].Tag > highest.Tag ? answered[next] : highest;
            }

            if (highest is not null && (operation.Tag < highest.Tag || (operation.Tag == highest.Tag && operation.Call != ConfigCall.Read)))
            {
                yield return $"The entity tag did not rise from {highest} to {operation}.";
            }
        }
    }

    private static IEnumerable<string> Backwards(ConfigSighting[] seen, IReadOnlyDictionary<string, long> last)
    {
        long highest = 0;
        long present = 0;
        foreach (ConfigSighting sighting in seen)
        {
            if (sighting.Tag != 0 && (sighting.Tag < highest || (sighting.Tag == highest && present != highest)))
            {
                yield return $"{sighting.Watcher} was told {sighting.Tag} of {sighting.Key} after {highest}.";
            }

            present = sighting.Tag;
            highest = Math.Max(highest, present);
        }

        if (last.TryGetValue(seen[0].Key, out long newest) && present != newest)
        {
            yield return $"{seen[0].Watcher} was told {present} of {seen[0].Key} at last, and it is {newest}.";
        }
    }
}
