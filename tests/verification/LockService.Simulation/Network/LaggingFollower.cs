using LockService.EmbeddedStore;
using LockService.EmbeddedStore.Connections;
using LockService.Simulation.Machines;

namespace LockService.Simulation.Network;

/// <summary>
/// A simulated ZooKeeper follower that applies the leader's transactions in order, after a delay. Its clients get stale reads and late
/// watch events. They still see their own writes, because a read waits until the follower has applied the earlier writes of the same
/// connection.
/// </summary>
internal sealed class LaggingFollower
{
    private readonly Scheduler _scheduler;
    private readonly ServerStateMachine _stateMachine;
    private readonly LeadersClock _clock;
    private readonly Func<TimeSpan> _lag;
    private readonly Queue<Change> _changes = new();
    private long _lastAt;

    /// <param name="scheduler">The scheduler.</param>
    /// <param name="options">The leader's settings.</param>
    /// <param name="disk">A copy of the leader's disk at start-up.</param>
    /// <param name="clock">The leader's clock.</param>
    /// <param name="lag">Returns the replication delay of the next batch.</param>
    internal LaggingFollower(
        Scheduler scheduler,
        EmbeddedStoreOptions options,
        SortedDictionary<long, byte[]> disk,
        TimeProvider clock,
        Func<TimeSpan> lag
    )
    {
        (_scheduler, _clock, _lag) = (scheduler, new LeadersClock(clock), lag);
        _stateMachine = new ServerStateMachine(options, _clock, new MemoryStore(disk), Outbox);
        new Witness().Follow(_stateMachine, Outbox);
        _stateMachine.Flush();
    }

    internal Outbox Outbox { get; } = new();

    /// <summary>Whether the follower has crashed, after which it applies nothing.</summary>
    internal bool IsDead { get; set; }

    /// <summary>Schedules changes that the leader has committed.</summary>
    internal void Add(IEnumerable<Change> committed)
    {
        _lastAt = Math.Max(_lastAt, _scheduler.Now + _lag().Ticks);
        foreach (Change change in committed)
        {
            _changes.Enqueue(change);
            _scheduler.At(_lastAt, Apply);
        }
    }

    /// <summary>Serves the client's queued reads, up to the first request that must wait for the leader.</summary>
    internal void Response(ServedClient client)
    {
        while (client.Waiting.TryPeek(out (byte[] Frame, bool IsOrdered) next) && !next.IsOrdered)
        {
            client.Waiting.Dequeue();
            _stateMachine.Handle(client.AtFollower!, next.Frame);
        }

        _stateMachine.Flush();
    }

    private void Apply()
    {
        if (IsDead)
        {
            return;
        }

        (ServedClient client, byte[]? frame, DateTimeOffset time, long zxid) = _changes.Dequeue();
        _clock.Time = time;
        if (frame is null)
        {
            _stateMachine.Disconnected(client.AtFollower!);
            return;
        }

        if (client.IsBehind)
        {
            client.Waiting.Dequeue();
        }

        _stateMachine.Handle(client.AtFollower!, frame);
        if (_stateMachine.Zxid != zxid)
        {
            throw new InvalidOperationException($"The follower is at {_stateMachine.Zxid}, where the leader was at {zxid}.");
        }

        Response(client);
    }

    /// <summary>
    /// Reports the leader's wall-clock time for the change being applied, so that znode timestamps match on both servers.
    /// </summary>
    private sealed class LeadersClock(TimeProvider clock) : TimeProvider
    {
        internal DateTimeOffset Time { get; set; } = clock.GetUtcNow();

        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => Time;
    }
}

/// <summary>A request that the leader and the follower must both apply, in the same order.</summary>
/// <param name="Client">The client that sent it.</param>
/// <param name="Frame">The request, or null if the client disconnected.</param>
/// <param name="Time">When the leader applied it.</param>
/// <param name="Zxid">The leader's zxid afterwards.</param>
internal readonly record struct Change(ServedClient Client, byte[]? Frame, DateTimeOffset Time, long Zxid);
