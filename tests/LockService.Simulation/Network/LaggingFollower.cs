using LockService.Node;
using LockService.Node.Connections;
using LockService.Simulation.Machines;

namespace LockService.Simulation.Network;

/// <summary>
/// A second server that does what the leader has done, in the same order, and later. Its clients read an older tree, and hear of changes later; what they
/// change themselves they see, since it answers a connection's requests in their order.
/// </summary>
internal sealed class LaggingFollower
{
    private readonly Agenda _agenda;
    private readonly NodeCore _core;
    private readonly LeadersClock _clock;
    private readonly Func<TimeSpan> _lag;
    private readonly Queue<Change> _changes = new();
    private long _lastAt;

    /// <param name="agenda">Where it runs.</param>
    /// <param name="options">The leader's.</param>
    /// <param name="disk">What the leader's disk had when it started.</param>
    /// <param name="clock">The leader's.</param>
    /// <param name="lag">How long the next change takes to come here.</param>
    internal LaggingFollower(
        Agenda agenda,
        NodeOptions options,
        SortedDictionary<long, byte[]> disk,
        TimeProvider clock,
        Func<TimeSpan> lag
    )
    {
        (_agenda, _clock, _lag) = (agenda, new LeadersClock(clock), lag);
        _core = new NodeCore(options, _clock, new MemoryStore(disk), Outbox);
        new Witness().Follow(_core, Outbox);
        _core.Flush();
    }

    internal Outbox Outbox { get; } = new();

    /// <summary>The server has died, and hears of nothing any more.</summary>
    internal bool IsDead { get; set; }

    /// <summary>Changes are committed, and under way to this server.</summary>
    internal void Add(IEnumerable<Change> committed)
    {
        _lastAt = Math.Max(_lastAt, _agenda.Now + _lag().Ticks);
        foreach (Change change in committed)
        {
            _changes.Enqueue(change);
            _agenda.At(_lastAt, Apply);
        }
    }

    /// <summary>A client has sent a request, and this server answers what it can by itself.</summary>
    internal void Answer(ServedClient client)
    {
        while (client.Waiting.TryPeek(out (byte[] Frame, bool IsOrdered) next) && !next.IsOrdered)
        {
            client.Waiting.Dequeue();
            _core.Handle(client.AtFollower!, next.Frame);
        }

        _core.Flush();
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
            _core.Disconnected(client.AtFollower!);
            return;
        }

        if (client.IsBehind)
        {
            client.Waiting.Dequeue();
        }

        _core.Handle(client.AtFollower!, frame);
        if (_core.Zxid != zxid)
        {
            throw new InvalidOperationException($"The follower is at {_core.Zxid}, where the leader was at {zxid}.");
        }

        Answer(client);
    }

    /// <summary>What a node's times say is the same on all servers.</summary>
    private sealed class LeadersClock(TimeProvider clock) : TimeProvider
    {
        internal DateTimeOffset Time { get; set; } = clock.GetUtcNow();

        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => Time;
    }
}

/// <summary>A request that all servers carry out in one order.</summary>
/// <param name="Client">Whose.</param>
/// <param name="Frame">The request; null if the client has gone.</param>
/// <param name="Time">When the leader carried it out.</param>
/// <param name="Zxid">How far the leader was then.</param>
internal readonly record struct Change(ServedClient Client, byte[]? Frame, DateTimeOffset Time, long Zxid);
