using LockService.Store.Background;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Background;

/// <summary>Tests how <see cref="BackgroundLoop"/> handles failures and its disposal.</summary>
public sealed class BackgroundLoopTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Loop_reports_a_failure_and_continues(bool atIntervals)
    {
        var loop = new BackgroundLoop();
        var reasons = new List<string>();
        var again = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int done = 0;
        Task WorkAsync(CancellationToken stop) =>
            ++done switch
            {
                1 => throw new StoreUnavailableException("no response"),
                2 => throw new InvalidOperationException("a fault of ours"),
                _ => Task.FromResult(again.TrySetResult()),
            };

        if (atIntervals)
        {
            loop.RunEvery(s_moment, TimeProvider.System, WorkAsync, reasons.Add);
        }
        else
        {
            loop.RunAlways(s_moment, TimeProvider.System, WorkAsync, reasons.Add);
        }

        await Eventually.CompletesAsync("the work is done again", again.Task);
        await loop.DisposeAsync();

        Assert.Equal("no response", reasons[0]);
        Assert.Contains(nameof(WorkAsync), reasons[1], StringComparison.Ordinal);
        Assert.Equal(2, reasons.Count);
    }

    [Fact]
    public async Task Disposal_waits_for_the_work_and_does_not_report_its_failure()
    {
        var loop = new BackgroundLoop();
        var end = new TaskCompletionSource();
        var reasons = new List<string>();
        loop.RunAlways(s_moment, TimeProvider.System, _ => end.Task, reasons.Add);

        Task ending = loop.DisposeAsync().AsTask();

        Assert.True(loop.Stopping.IsCancellationRequested);
        Assert.False(ending.IsCompleted);
        end.SetException(new StoreUnavailableException("closed"));
        await Eventually.CompletesAsync("the loop ends", ending);
        Assert.Empty(reasons);
    }
}
