namespace LockService.Api.Hosting;

/// <summary>What <see cref="CheckCommand"/> finds, a line for each thing.</summary>
internal sealed class CheckReport(TextWriter output, TimeProvider clock)
{
    private const int Writes = 21;

    /// <summary>Each change waits for a write, and for the one before it. etcd asks the same of its disks.</summary>
    private static readonly TimeSpan s_slowWrite = TimeSpan.FromMilliseconds(10);

    internal int Errors { get; private set; }

    internal void Ok(string fact) => output.WriteLine($"ok       {fact}");

    /// <summary>The service would run, at a risk.</summary>
    internal void Warn(string text) => output.WriteLine($"warning  {text}");

    /// <summary>The service would not start, or not serve.</summary>
    internal void Fail(string text)
    {
        Errors++;
        output.WriteLine($"error    {text.ReplaceLineEndings(" ")}");
    }

    internal void Judge(bool isWell, string fact, string advice)
    {
        if (isWell)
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
        Judge(
            times[Writes / 2] <= s_slowWrite,
            $"A write to {target} takes {times[Writes / 2].TotalMilliseconds:0.0} ms, the slowest of {Writes} took {times[^1].TotalMilliseconds:0.0} ms.",
            "Every change waits for one. Give the store an SSD of its own, near the service."
        );
    }
}
