namespace LockService.ZooKeeper.Session;

/// <summary>
/// Computes the delay before the next connection attempt. There is no delay after a stable connection, a short one between servers, and an
/// exponentially growing one after each full round of the server list. Used only by the session thread.
/// </summary>
/// <remarks>
/// The exponential delay alone does not bound the rate of attempts. An ensemble that keeps re-electing its leader drops connections that
/// lasted long enough to reset the delay, and with a long server list a single round makes many quick attempts. Every attempt therefore
/// also takes a token from a token bucket. The bucket holds 16 tokens and gains one every 1.3 to 1.7 s, which allows at most about 60
/// attempts in any minute.
/// </remarks>
/// <param name="clock">The time source for refilling the token bucket.</param>
/// <param name="random">The source of jitter, or null for <see cref="Random.Shared"/>.</param>
internal sealed class Backoff(TimeProvider clock, Random? random = null)
{
    /// <summary>The capacity of the token bucket.</summary>
    internal const int BurstSize = 16;

    /// <summary>The delay grows slowly, because all servers reject clients during an election, and any overshoot prolongs the outage.</summary>
    private const double Growth = 1.25;

    /// <summary>A connection that lasted this long counts as stable and resets the backoff.</summary>
    private static readonly TimeSpan s_stableAfter = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_first = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_minPerAttempt = TimeSpan.FromSeconds(1.3);
    private static readonly TimeSpan s_maxPerAttempt = TimeSpan.FromSeconds(1.7);
    private readonly Random _random = random ?? Random.Shared;
    private int _rounds;
    private double _tokens = BurstSize;
    private long _refilledAt = clock.GetTimestamp();

    /// <summary>Returns the delay before the next attempt.</summary>
    /// <param name="connectedFor">How long the last connection was established, or zero if the attempt failed.</param>
    /// <param name="roundEnded">Whether the last attempt completed a round of the server list.</param>
    internal TimeSpan After(TimeSpan connectedFor, bool roundEnded)
    {
        TimeSpan pause = OfRound(connectedFor, roundEnded);
        TimeSpan rateLimitDelay = TakeToken();
        return pause > rateLimitDelay ? pause : rateLimitDelay;
    }

    private TimeSpan OfRound(TimeSpan connectedFor, bool roundEnded)
    {
        if (connectedFor >= s_stableAfter)
        {
            _rounds = 0;
            return TimeSpan.Zero;
        }

        if (!roundEnded)
        {
            return TimeSpan.FromMilliseconds(_random.Next(10, 100));
        }

        TimeSpan pause = s_first * Math.Pow(Growth, _rounds);
        if (pause >= s_maxPause)
        {
            pause = s_maxPause;
        }
        else
        {
            _rounds++;
        }

        // Jitter of 50 to 100 %, so that the clients of a restarted server do not all reconnect at once.
        return pause * (0.5 + (_random.NextDouble() / 2));
    }

    /// <summary>
    /// Takes one token from the bucket. Returns zero if a token was available. Otherwise the token count becomes negative, and the result
    /// is the time that the refill needs to bring the count back to zero.
    /// </summary>
    private TimeSpan TakeToken()
    {
        TimeSpan perAttempt = s_minPerAttempt + ((s_maxPerAttempt - s_minPerAttempt) * _random.NextDouble());
        _tokens = Math.Min(BurstSize, _tokens + (clock.GetElapsedTime(_refilledAt) / perAttempt)) - 1;
        _refilledAt = clock.GetTimestamp();
        return _tokens < 0 ? perAttempt * -_tokens : TimeSpan.Zero;
    }
}
