using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using LockService.Api.Guards;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Guards;

/// <summary>Nobody waits for the audit, and what is missing in it is told.</summary>
public sealed partial class AuditTrailTests
{
    [Fact]
    public async Task Changes_are_the_last_lines_to_be_dropped_and_what_is_dropped_is_counted()
    {
        using var output = new StuckStream();
        await using var trail = new AuditTrail(output, new object(), TimeProvider.System);
        byte[] line = Encoding.ASCII.GetBytes(new string('x', 1023) + "\n");
        trail.Add(AuditSort.Change, line);
        await Eventually.TrueAsync("the output is stuck", () => output.IsReached);
        byte[] refusal = Encoding.ASCII.GetBytes(new string('r', 1023) + "\n");
        for (int i = 0; i < (AuditTrail.MaxOtherBytes / line.Length) + 5; i++)
        {
            trail.Add(AuditSort.Refusal, refusal);
        }

        for (int i = 0; i < (AuditTrail.MaxChangeBytes / line.Length) + 7; i++)
        {
            trail.Add(AuditSort.Change, line);
        }

        trail.Add(AuditSort.Read, refusal);
        output.GoOn();

        await Eventually.TrueAsync("it is told", () =>
            output.Text.Contains("7 changes and 6 other requests are missing", StringComparison.Ordinal)
        );
        Assert.Equal(1 + (AuditTrail.MaxChangeBytes / line.Length), output.Text.Split('\n').Count(text => text.StartsWith('x')));
    }

    [Fact]
    public async Task Of_very_many_refusals_some_are_told_and_the_others_counted()
    {
        using var output = new Output();
        var clock = new ManualClock();
        await using var trail = new AuditTrail(output, new object(), clock);

        Assert.Equal(AuditTrail.MaxRefusalsOfOne, Enumerable.Range(0, 1_000).Count(_ => trail.TryTellRefusal("noisy")));
        Assert.Equal(
            AuditTrail.MaxRefusals - AuditTrail.MaxRefusalsOfOne,
            Enumerable.Range(0, 1_000).Count(i => trail.TryTellRefusal($"{i}"))
        );

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.True(trail.TryTellRefusal("noisy"));
        // On a slow machine it is told in several parts.
        await Eventually.TrueAsync("all are counted", () =>
            Missing().Matches(output.Text).Sum(match => int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture)) == 1_900
        );
    }

    [Fact]
    public async Task The_trail_goes_on_after_a_write_has_failed_and_loses_nothing()
    {
        using var output = new FullDisk();
        await using var trail = new AuditTrail(output, new object(), TimeProvider.System);

        trail.Add(AuditSort.Change, "first\n"u8);
        await Eventually.TrueAsync("a write has failed", () => output.Failures > 0);
        trail.Add(AuditSort.Change, "second\n"u8);

        await Eventually.TrueAsync("all is written", () => output.Text.EndsWith("second\n", StringComparison.Ordinal));
        Assert.Equal(["fir", "first", "second", ""], output.Text.Split('\n'));
    }

    [GeneratedRegex("0 changes and ([0-9]+) other requests are missing")]
    private static partial Regex Missing();

    /// <summary>An output that has room for half a line, and for everything once that was refused.</summary>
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

    /// <summary>An output that takes nothing at first.</summary>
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

    /// <summary>An output that tells what was written.</summary>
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
