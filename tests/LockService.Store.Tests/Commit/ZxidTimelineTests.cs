using System.Reflection;
using LockService.Store.Commit;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests the ring buffer of <see cref="ZxidTimeline"/>.</summary>
public sealed class ZxidTimelineTests
{
    [Fact]
    public void Ring_buffer_index_of_SendTimes_wraps_around_instead_of_growing()
    {
        var timeline = new ZxidTimeline();
        for (long zxid = 1; zxid <= 1_000; zxid++)
        {
            timeline.Record(zxid, sentAt: 10 * zxid);
        }

        // Overflowing the index would take two billion transactions, so check by reflection that it stays within the 64 slots.
        Assert.InRange(
            (int)typeof(ZxidTimeline).GetField("_next", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(timeline)!,
            0,
            63
        );
        Assert.Equal(9_990, timeline.TimestampBefore(999));
    }

    [Fact]
    public void Transaction_that_was_overtaken_or_reported_late_dates_no_earlier_zxid()
    {
        var timeline = new ZxidTimeline();
        timeline.Record(zxid: 30, sentAt: 200);
        timeline.Record(zxid: 10, sentAt: 100);
        timeline.Record(zxid: 20, sentAt: 300);

        Assert.Equal<long?>(
            [null, 100, 300, 300],
            [timeline.TimestampBefore(9), timeline.TimestampBefore(19), timeline.TimestampBefore(20), timeline.TimestampBefore(31)]
        );
    }
}
