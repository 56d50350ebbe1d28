using System.Globalization;
using System.Text;

namespace LockService.Store.Idempotency;

/// <summary>
/// Tells from a record's creation zxid whether its retention has passed. It holds a short list of checkpoints, each of which says that all
/// records up to a zxid are at least of a certain age. Not thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Zxids are totally ordered, so a record whose zxid is at most one that the sweeper has seen already existed at that moment. From then on
/// it ages on the sweeper's monotonic clock. The sweeper stores the checkpoints with every write, and its successor continues from the
/// stored ages. If it started from zero instead, no record would expire for a whole retention after each restart, and the records of a
/// steady load would need twice their usual memory.
/// </para>
/// <para>
/// The time between one sweeper's last write and the next sweeper's first read is not counted. So every age is a lower bound, and no record
/// expires early.
/// </para>
/// </remarks>
internal sealed class RecordAges(TimeSpan retention, TimeProvider clock)
{
    /// <summary>Limits the stored size. A record can therefore outlive its retention by about a sixtieth.</summary>
    private const int MaxCheckpoints = 64;

    /// <summary>The longest line: a zxid of 19 digits, a space, an age of 8 digits, and the line's end.</summary>
    private const int LineLength = 29;

    /// <summary>The checkpoints whose retention has not passed, oldest first.</summary>
    private readonly List<Checkpoint> _checkpoints = [];

    /// <summary>The zxid of the newest checkpoint whose retention has passed.</summary>
    private long _expiredZxid;

    private long RetentionMs => (long)retention.TotalMilliseconds;

    /// <summary>Continues from the ages that a sweeper has stored with <see cref="ToText"/>. Ignores lines of another format.</summary>
    internal void Load(string text)
    {
        _checkpoints.Clear();
        _expiredZxid = 0;
        long now = NowMs() + 1;
        foreach (string line in text.Split('\n'))
        {
            if (
                line.Split(' ') is [var zxidText, var ageText]
                && long.TryParse(zxidText, NumberStyles.None, CultureInfo.InvariantCulture, out long zxid)
                && zxid > 0
                && int.TryParse(ageText, NumberStyles.None, CultureInfo.InvariantCulture, out int ageMs)
            )
            {
                _checkpoints.Add(new Checkpoint(zxid, now - ageMs));
            }
        }
    }

    /// <summary>Notes that all records up to <paramref name="zxid"/> exist by now.</summary>
    internal void Observe(long zxid)
    {
        long now = NowMs();
        Checkpoint newest = _checkpoints.Count > 0 ? _checkpoints[^1] : new Checkpoint(_expiredZxid, now - RetentionMs);
        bool isDue = now - newest.SeenAtMs >= RetentionMs / MaxCheckpoints;
        if (zxid > newest.Zxid && isDue && _checkpoints.Count < MaxCheckpoints)
        {
            _checkpoints.Add(new Checkpoint(zxid, now + 1));
        }
    }

    /// <summary>Returns the zxid up to which all records are past their retention; 0 if there is none.</summary>
    internal long Expire()
    {
        long now = NowMs();
        while (_checkpoints is [var oldest, ..] && now - oldest.SeenAtMs >= RetentionMs)
        {
            _expiredZxid = oldest.Zxid;
            _checkpoints.RemoveAt(0);
        }

        return _expiredZxid;
    }

    /// <summary>
    /// Formats the checkpoints as lines of <c>&lt;zxid&gt; &lt;age in ms&gt;</c>. The text is padded to a fixed length, so that a full
    /// store never rejects an update for growing the znode.
    /// </summary>
    internal string ToText()
    {
        long now = NowMs();
        var text = new StringBuilder().Append(CultureInfo.InvariantCulture, $"{_expiredZxid} {RetentionMs}\n");
        foreach (Checkpoint checkpoint in _checkpoints)
        {
            long ageMs = Math.Clamp(now - checkpoint.SeenAtMs, 0, RetentionMs);
            text.Append(CultureInfo.InvariantCulture, $"{checkpoint.Zxid} {ageMs}\n");
        }

        return text.ToString().PadRight((MaxCheckpoints + 1) * LineLength);
    }

    /// <summary>The monotonic time, rounded down. A checkpoint adds 1 ms, so that the rounding cannot overstate its age.</summary>
    private long NowMs() => (long)clock.GetElapsedTime(0, clock.GetTimestamp()).TotalMilliseconds;

    /// <summary>All records up to <c>Zxid</c> existed at <c>SeenAtMs</c> on this instance's monotonic clock.</summary>
    private readonly record struct Checkpoint(long Zxid, long SeenAtMs);
}
