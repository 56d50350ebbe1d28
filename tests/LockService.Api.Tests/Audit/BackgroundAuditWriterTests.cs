using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using LockService.Api.Audit;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Audit;

/// <summary>Writing the audit log never blocks a request, and dropped lines are reported.</summary>
public sealed partial class BackgroundAuditWriterTests
{
    [Fact]
    public async Task Changes_are_dropped_last_and_dropped_lines_are_counted()
    {
        using var output = new StuckStream();
        await using var auditWriter = new BackgroundAuditWriter(output.Write, new object(), TimeProvider.System, new FakeLogger());
        byte[] line = Encoding.ASCII.GetBytes(new string('x', 1023) + "\n");
        auditWriter.Add(AuditCategory.Change, line);
        await Eventually.TrueAsync("the output is stuck", () => output.IsReached);
        byte[] refusal = Encoding.ASCII.GetBytes(new string('r', 1023) + "\n");
        for (int i = 0; i < (BackgroundAuditWriter.MaxOtherBytes / line.Length) + 5; i++)
        {
            auditWriter.Add(AuditCategory.Rejection, refusal);
        }

        for (int i = 0; i < (BackgroundAuditWriter.MaxChangeBytes / line.Length) + 7; i++)
        {
            auditWriter.Add(AuditCategory.Change, line);
        }

        auditWriter.Add(AuditCategory.Read, refusal);
        output.GoOn();
        await auditWriter.DisposeAsync();

        await Eventually.TrueAsync("the dropped lines are reported", () =>
            output.Text.Contains("7 changes and 6 other requests were dropped", StringComparison.Ordinal)
        );
        Assert.Equal(1 + (BackgroundAuditWriter.MaxChangeBytes / line.Length), output.Text.Split('\n').Count(text => text.StartsWith('x')));
    }

    [Fact]
    public async Task Flood_of_rejections_is_rate_limited_and_the_rest_is_counted()
    {
        using var output = new Output();
        var clock = new FakeTimeProvider();
        await using var auditWriter = new BackgroundAuditWriter(output.Write, new object(), clock, new FakeLogger());

        Assert.Equal(
            BackgroundAuditWriter.MaxRejectionsPerClient,
            Enumerable.Range(0, 1_000).Count(_ => auditWriter.TryAdmitRejection("noisy"))
        );
        Assert.Equal(
            BackgroundAuditWriter.MaxRejections - BackgroundAuditWriter.MaxRejectionsPerClient,
            Enumerable.Range(0, 1_000).Count(i => auditWriter.TryAdmitRejection($"{i}"))
        );

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.True(auditWriter.TryAdmitRejection("noisy"));
        await Eventually.TrueAsync("all are counted", () =>
        {
            // The trail collects lines for a moment before it writes them.
            clock.Advance(TimeSpan.FromSeconds(1));
            return Missing().Matches(output.Text).Sum(match => int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture)) == 1_900;
        });
    }

    [Fact]
    public async Task Five_seconds_of_rejections_cause_one_warning_and_no_JSON_in_a_text_log()
    {
        using var output = new Output();
        var clock = new FakeTimeProvider();
        var log = new FakeLogger();
        await using var auditWriter = new BackgroundAuditWriter(output.Write, new object(), clock, log, isText: true);

        for (int i = 0; i < 500; i++)
        {
            auditWriter.TryAdmitRejection("noisy");
            clock.Advance(TimeSpan.FromMilliseconds(10));
        }

        clock.Advance(BackgroundAuditWriter.WarningDelay);

        Assert.Contains("400 other requests were dropped", Assert.Single(log.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
        Assert.Empty(output.Text);
    }

    [Fact]
    public async Task Mass_expiry_is_rate_limited_and_the_rest_is_counted()
    {
        using var output = new Output();
        var clock = new FakeTimeProvider();
        await using var auditWriter = new BackgroundAuditWriter(output.Write, new object(), clock, new FakeLogger());

        Assert.Equal(
            BackgroundAuditWriter.MaxExpiries,
            Enumerable.Range(0, BackgroundAuditWriter.MaxExpiries + 250).Count(_ => auditWriter.TryAdmitExpiry())
        );
        Assert.True(auditWriter.TryAdmitRejection("late"));

        clock.Advance(BackgroundAuditWriter.ExpiryWindow);
        Assert.True(auditWriter.TryAdmitExpiry());
        await Eventually.TrueAsync("the omitted expiries are reported", () =>
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            return output.Text.Contains("250 more leases expired", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Failed_write_is_logged_and_retried_without_losing_lines()
    {
        using var output = new FullDisk();
        var log = new FakeLogger();
        await using var auditWriter = new BackgroundAuditWriter(output.Write, new object(), TimeProvider.System, log);

        auditWriter.Add(AuditCategory.Change, "first\n"u8);
        await Eventually.TrueAsync("a write has failed", () => output.Failures > 0);
        auditWriter.Add(AuditCategory.Change, "second\n"u8);

        await Eventually.TrueAsync("all lines are written", () => output.Text.EndsWith("second\n", StringComparison.Ordinal));
        Assert.Equal(["fir", "first", "second", ""], output.Text.Split('\n'));
        Assert.Equal("The audit log cannot be written: No space left on device", Assert.Single(log.Collector.GetSnapshot()).Message);
    }

    [GeneratedRegex("0 changes and ([0-9]+) other requests were dropped")]
    private static partial Regex Missing();

    /// <summary>An output that fails once after writing half a line, and then works.</summary>
    private sealed class FullDisk : Output
    {
        internal int Failures { get; private set; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (buffer.Length > 0 && Failures == 0)
            {
                base.Write(buffer[..3]);
                Failures++;
                throw new IOException("No space left on device");
            }

            base.Write(buffer);
        }
    }

    /// <summary>An output that blocks until it is opened.</summary>
    private sealed class StuckStream : Output
    {
        private readonly ManualResetEventSlim _open = new();

        internal bool IsReached { get; private set; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            IsReached = true;
            _open.Wait();
            base.Write(buffer);
        }

        internal void GoOn() => _open.Set();

        protected override void Dispose(bool disposing)
        {
            _open.Dispose();
            base.Dispose(disposing);
        }
    }

    /// <summary>An output that records what was written.</summary>
    private class Output : MemoryStream
    {
        private readonly Lock _gate = new();

        internal string Text
        {
            get
            {
                lock (_gate)
                {
                    return Encoding.ASCII.GetString(ToArray());
                }
            }
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            lock (_gate)
            {
                base.Write(buffer);
            }
        }
    }
}
