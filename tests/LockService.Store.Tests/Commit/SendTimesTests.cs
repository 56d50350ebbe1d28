using System.Reflection;
using LockService.Store.Commit;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests the ring buffer of <see cref="SendTimes"/>.</summary>
public sealed class SendTimesTests
{
    [Fact]
    public void Ring_buffer_index_of_SendTimes_wraps_around_instead_of_growing()
    {
        var times = new SendTimes();
        for (long zxid = 1; zxid <= 1_000; zxid++)
        {
            times.Record(zxid, sentAt: 10 * zxid);
        }

        // Overflowing the index would take two billion transactions, so check by reflection that it stays within the 64 slots.
        Assert.InRange((int)typeof(SendTimes).GetField("_next", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(times)!, 0, 63);
        Assert.Equal(9_990, times.Before(999));
    }

    [Fact]
    public void Transaction_that_was_overtaken_or_reported_late_dates_no_earlier_zxid()
    {
        var times = new SendTimes();
        times.Record(zxid: 30, sentAt: 200);
        times.Record(zxid: 10, sentAt: 100);
        times.Record(zxid: 20, sentAt: 300);

        Assert.Equal<long?>([null, 100, 300, 300], [times.Before(9), times.Before(19), times.Before(20), times.Before(31)]);
    }
}
