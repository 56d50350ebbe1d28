using System.Globalization;

namespace LockService.Testing;

/// <summary>Provides seeds for randomized tests. Set <c>LOCKSERVICE_SEED</c> to reproduce an earlier run.</summary>
public static class Seeds
{
    /// <summary>Chooses a seed and prints it, so that a failure can be reproduced.</summary>
    /// <param name="print">Writes a line of the test's output.</param>
    /// <param name="usual">The seed to use if <c>LOCKSERVICE_SEED</c> is not set, or null for a random one.</param>
    public static int Draw(Action<string> print, int? usual = null)
    {
        int seed = Environment.GetEnvironmentVariable("LOCKSERVICE_SEED") is { Length: > 0 } given
            ? int.Parse(given, CultureInfo.InvariantCulture)
            : usual ?? Random.Shared.Next(1_000_000);
        print($"LOCKSERVICE_SEED={seed}");
        return seed;
    }
}
