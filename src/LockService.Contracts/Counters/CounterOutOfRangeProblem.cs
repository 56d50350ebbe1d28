namespace LockService.Contracts;

/// <summary>The codes of the problems that only counters have.</summary>
public static class CounterErrorCodes
{
    /// <summary>
    /// 409. The increment would leave the bounds it names, or 64 bits; the counter is unchanged. Told as <see cref="CounterOutOfRangeProblem"/>.
    /// </summary>
    public const string OutOfRange = "counter-out-of-range";
}

/// <summary>The counter would leave its range.</summary>
public sealed record CounterOutOfRangeProblem : Problem
{
    /// <summary>With counter-out-of-range: the counter's present, unchanged value.</summary>
    public long? Value { get; init; }
}
