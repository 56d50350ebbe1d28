using System.Globalization;
using System.Text;
using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Dequeueing;

/// <summary>
/// Lets instances that all take from one queue take turns. An instance that takes all the time always knows what is ready, and the others are always
/// late. So an instance whose leases were refused several times in a row tells the others for how long it has had no message. Those that have had one
/// since then pause, and have to look anew. The next one is the instance that has had nothing for longest.
/// </summary>
internal sealed class Turns(QueueServices services)
{
    /// <summary>Refusals in a row after which the others are asked to pause.</summary>
    private const int MaxRefusals = 2;

    /// <summary>
    /// How long an instance pauses for another one: several times what it takes to look and to lease, and still little for the callers that wait here
    /// if the other instance has gone.
    /// </summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    private int _refusals;
    private int? _returnsHeard;
    private long _servedAt;
    private long _pausesUntil = long.MinValue;

    /// <summary>A caller wants messages, and none did before.</summary>
    internal void Begin() => Volatile.Write(ref _servedAt, services.Clock.GetTimestamp());

    /// <summary>Messages were leased.</summary>
    internal void Succeed()
    {
        _refusals = 0;
        Begin();
    }

    /// <summary>Another instance was faster. After the second time in a row this instance asks for its turn.</summary>
    internal async Task FailAsync(QueueTree tree)
    {
        if (++_refusals < MaxRefusals)
        {
            return;
        }

        _refusals = 0;
        try
        {
            byte[] waitedMs = Encoding.ASCII.GetBytes(WaitedMs().ToString(CultureInfo.InvariantCulture));
            await services.Lanes.CommitAsync(tree.NewUnit().Touch(tree.Returns, waitedMs), CancellationToken.None).ConfigureAwait(false);
        }
        catch (CoordinationException)
        {
            // The next refusal asks again.
        }
    }

    /// <summary>The count of returns was read: another instance may have asked for its turn. This instance's own request is never longer than its wait.</summary>
    internal void Hear(NodeData returns)
    {
        bool isNews = _returnsHeard is { } heard && heard != returns.Stat.Version;
        _returnsHeard = returns.Stat.Version;
        if (
            isNews
            && long.TryParse(returns.Data.Span, NumberStyles.None, CultureInfo.InvariantCulture, out long waitedMs)
            && waitedMs > WaitedMs()
        )
        {
            Volatile.Write(ref _pausesUntil, Deadline.After(s_pause, services.Clock).Timestamp);
        }
    }

    /// <summary>Waits while it is another instance's turn.</summary>
    internal async Task WaitAsync()
    {
        long now = services.Clock.GetTimestamp();
        long until = Volatile.Read(ref _pausesUntil);
        if (until > now)
        {
            await Task.Delay(services.Clock.GetElapsedTime(now, until), services.Clock).ConfigureAwait(false);
        }
    }

    /// <summary>How long the callers of this instance have had no message.</summary>
    private long WaitedMs() => (long)services.Clock.GetElapsedTime(Volatile.Read(ref _servedAt)).TotalMilliseconds;
}
