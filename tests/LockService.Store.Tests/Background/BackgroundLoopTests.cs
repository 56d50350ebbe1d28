using LockService.Store.Background;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Background;

/// <summary>Tests how <see cref="BackgroundLoop"/> handles failures and its disposal.</summary>
public sealed class BackgroundLoopTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(1);

    private readonly FakeLogger<BackgroundWork> _log = new();
    private readonly BackgroundWork _background;

    public BackgroundLoopTests() => _background = new BackgroundWork(TimeProvider.System, _log);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Loop_reports_a_failure_and_continues(bool atIntervals)
    {
        var loop = new BackgroundLoop();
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
            loop.RunEvery(_background, "testing", s_moment, WorkAsync);
        }
        else
        {
            loop.RunAlways(_background, "testing", s_moment, WorkAsync);
        }

        await Eventually.CompletesAsync("the work is done again", again.Task);
        await loop.DisposeAsync();

        Assert.Equal([LogLevel.Information, LogLevel.Error], _log.Collector.GetSnapshot().Select(line => line.Level));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disposal_waits_for_the_work_and_reports_its_failure_only_if_it_is_a_bug(bool isBug)
    {
        var loop = new BackgroundLoop();
        var end = new TaskCompletionSource();
        loop.RunAlways(_background, "testing", s_moment, _ => end.Task);

        Task ending = loop.DisposeAsync().AsTask();

        Assert.True(loop.Stopping.IsCancellationRequested);
        Assert.False(ending.IsCompleted);
        end.SetException(isBug ? new InvalidOperationException("a bug") : new StoreUnavailableException("closed"));
        await Eventually.CompletesAsync("the loop ends", ending);
        Assert.Equal(isBug ? 1 : 0, _log.Collector.Count);
    }
}
