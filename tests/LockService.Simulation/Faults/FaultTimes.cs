using LockService.Testing.Histories;

namespace LockService.Simulation.Faults;

/// <summary>When something was broken, and how late leases may end because of that.</summary>
internal sealed class FaultTimes
{
    /// <summary>
    /// While nothing is broken: an instance looks at its leases every 25 ms, and then there are a read, the change, and the way to the next holder.
    /// </summary>
    private static readonly TimeSpan s_calm = TimeSpan.FromMilliseconds(150);

    /// <summary>So many ways to ZooKeeper and back are among them, if one of the changes has to be made again.</summary>
    private const int RoundTrips = 6;

    /// <summary>How long calls to ZooKeeper that were under way may go on.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(3);

    private readonly List<(TimeSpan From, TimeSpan To)> _times = [];
    private TimeSpan _whole;

    /// <summary>When nothing is broken any more, and nothing that was under way then can have an effect.</summary>
    internal TimeSpan Settled => _whole + s_settling;

    internal int Count => _times.Count;

    /// <summary>Whether anything was broken in some time.</summary>
    internal bool Touch(TimeSpan from, TimeSpan to) => _times.Exists(time => time.From <= to && time.To >= from);

    /// <param name="from">When it began.</param>
    /// <param name="whole">When what it broke is whole again.</param>
    /// <param name="to">When the service has noticed that.</param>
    internal void Add(TimeSpan from, TimeSpan whole, TimeSpan to)
    {
        _times.Add((from, to));
        _whole = whole > _whole ? whole : _whole;
    }

    /// <summary>
    /// How late a lease may end. Instances that come back count it from then on, so that one which was running during a fault may last once more.
    /// </summary>
    /// <param name="drift">By how much instances' clocks may be wrong; leases are recorded as so much shorter than they are.</param>
    /// <param name="distance">How long a message takes to ZooKeeper.</param>
    internal Func<RunOutLease, OvershootLimit> Allow(double drift, TimeSpan distance) =>
        lease =>
        {
            TimeSpan calm = s_calm + (4 * drift * lease.Ttl) + (2 * RoundTrips * distance);
            TimeSpan[] ends =
            [
                .. _times.Where(time => time.From <= lease.Granted && time.To >= lease.End - lease.Ttl - calm).Select(time => time.To),
            ];
            TimeSpan onceMore = ends.Length == 0 ? TimeSpan.Zero : ends.Max() + (lease.Ttl * (1 + (4 * drift))) + calm - lease.End;
            return new OvershootLimit(onceMore > calm ? onceMore : calm, AllowsForFaults: ends.Length > 0);
        };
}
