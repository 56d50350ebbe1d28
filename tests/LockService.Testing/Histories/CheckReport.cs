using System.Globalization;

namespace LockService.Testing.Histories;

/// <summary>The result of running one checker on a history.</summary>
/// <param name="Checker">The checker's name.</param>
/// <param name="Violations">One message per violated guarantee. Empty if the history is correct.</param>
/// <param name="Figures">Statistics about the history, by name.</param>
public sealed record CheckReport(string Checker, IReadOnlyList<string> Violations, IReadOnlyDictionary<string, double> Figures)
{
    /// <summary>Formats the statistics on one line, followed by the first 20 violations.</summary>
    public override string ToString() =>
        string.Join(
            '\n',
            [
                $"{Checker}: {Violations.Count} violations; {string.Join(", ", Figures.Select(f => string.Create(CultureInfo.InvariantCulture, $"{f.Key} {f.Value:0.#}")))}",
                .. Violations.Take(20).Select(violation => $"  {violation}"),
            ]
        );

    /// <summary>Returns the quantile <paramref name="share"/> (0 to 1) of a sorted list, or 0 if the list is empty.</summary>
    internal static double Percentile(IReadOnlyList<double> sorted, double share) =>
        sorted.Count == 0 ? 0 : sorted[Math.Min(sorted.Count - 1, (int)(share * sorted.Count))];
}
