namespace LockService.Api.Commands;

/// <summary>Prints the findings of <see cref="CheckCommand"/>, one per line.</summary>
internal sealed class CheckReport(TextWriter output, TimeProvider clock)
{
    private const int Writes = 21;

    /// <summary>
    /// The median write latency above which a disk is reported as slow. etcd recommends the same threshold for its fsync latency.
    /// </summary>
    private static readonly TimeSpan s_slowWrite = TimeSpan.FromMilliseconds(10);

    internal int Errors { get; private set; }

    internal void Ok(string fact) => output.WriteLine($"ok       {fact}");

    /// <summary>Reports a risk that does not prevent the service from running.</summary>
    internal void Warn(string text) => output.WriteLine($"warning  {text}");

    /// <summary>Reports an error that prevents the service from starting or serving requests.</summary>
    internal void Fail(string text)
    {
        Errors++;
        output.WriteLine($"error    {text.ReplaceLineEndings(" ")}");
    }

    internal void Check(bool isOk, string fact, string advice)
    {
        if (isOk)
        {
            Ok(fact);
        }
        else
        {
            Warn($"{fact} {advice}");
        }
    }

    internal async Task MeasureAsync(string target, Func<Task> write)
    {
        var times = new List<TimeSpan>();
        while (times.Count < Writes)
        {
            long start = clock.GetTimestamp();
            await write();
            times.Add(clock.GetElapsedTime(start));
        }

        times.Sort();
        Check(
            times[Writes / 2] <= s_slowWrite,
            $"A write to {target} takes {times[Writes / 2].TotalMilliseconds:0.0} ms, the slowest of {Writes} took {times[^1].TotalMilliseconds:0.0} ms.",
            "Every change waits for such a write. Give the store a dedicated SSD and a low-latency connection to the service."
        );
    }
}
