using System.Globalization;

namespace LockService.Testing;

/// <summary>Where tests get their random choices from. <c>LOCKSERVICE_SEED</c> repeats those of an earlier run.</summary>
public static class Seeds
{
    /// <summary>A seed, which is printed before anything can fail.</summary>
    /// <param name="print">Writes a line of the test's output.</param>
    /// <param name="usual">The seed unless one is given; null for a new one.</param>
    public static int Draw(Action<string> print, int? usual = null)
    {
        int seed = Environment.GetEnvironmentVariable("LOCKSERVICE_SEED") is { Length: > 0 } given
            ? int.Parse(given, CultureInfo.InvariantCulture)
            : usual ?? Random.Shared.Next(1_000_000);
        print($"LOCKSERVICE_SEED={seed}");
        return seed;
    }
}
