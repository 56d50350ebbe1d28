using LockService.Store.Idempotency;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Store.Tests.Idempotency;

/// <summary>Tests how <see cref="RecordAges"/> loads and limits its checkpoints.</summary>
public sealed class RecordAgesTests
{
    private static readonly TimeSpan s_retention = TimeSpan.FromHours(24);

    private readonly FakeTimeProvider _clock = new();

    [Theory]
    [InlineData("999 records")]
    [InlineData("0 1000")]
    public void Line_that_is_no_checkpoint_does_not_change_which_records_expire(string line)
    {
        var ages = new RecordAges(s_retention, _clock);

        ages.Load($"7 1000\n{line}\n");
        _clock.Advance(2 * s_retention);

        Assert.Equal(7, ages.Expire());
    }

    [Fact]
    public void Text_keeps_its_length_after_the_retention_was_raised()
    {
        const long Zxid = long.MaxValue / 2;
        var ages = new RecordAges(s_retention, _clock);
        int length = ages.ToText().Length;
        ages.Load(string.Concat(Enumerable.Range(0, 64).Select(i => $"{Zxid + i} {64 - i}\n")));

        _clock.Advance(s_retention / 2);
        ages.Observe(Zxid + 64);

        Assert.Equal(length, ages.ToText().Length);
    }

    [Fact]
    public void Frequent_sweeps_do_not_use_up_the_checkpoints_that_later_records_need()
    {
        var ages = new RecordAges(s_retention, _clock);
        for (int zxid = 1; zxid <= 1_000; zxid++)
        {
            ages.Observe(zxid);
            _clock.Advance(s_retention / 1_000);
        }

        _clock.Advance(s_retention / 2);

        Assert.InRange(ages.Expire(), 480, 500);
    }

    [Fact]
    public void Older_zxid_does_not_postpone_the_expiry_of_newer_records()
    {
        var ages = new RecordAges(s_retention, _clock);
        ages.Observe(7);
        _clock.Advance(s_retention / 2);

        ages.Observe(5);
        _clock.Advance(2 * s_retention);

        Assert.Equal(7, ages.Expire());
    }
}
