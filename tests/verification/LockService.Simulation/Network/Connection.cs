using LockService.Simulation.Machines;

namespace LockService.Simulation.Network;

/// <summary>A simulated TCP connection from a ZooKeeper session to the server.</summary>
internal sealed class Connection
{
    private readonly Scheduler _scheduler;
    private readonly SimulatedServer _server;
    private readonly Machine _client;
    private readonly Func<TimeSpan> _latency;
    private readonly Action<byte[]?> _arrived;
    private readonly Queue<byte[]?> _received = new();
    private ServedClient? _accepted;

    /// <param name="scheduler">The scheduler.</param>
    /// <param name="server">The server.</param>
    /// <param name="client">The machine on which the session runs.</param>
    /// <param name="latency">Returns the latency of the next send.</param>
    /// <param name="arrived">Receives each frame for the client, and null when the connection closes.</param>
    internal Connection(Scheduler scheduler, SimulatedServer server, Machine client, Func<TimeSpan> latency, Action<byte[]?> arrived)
    {
        (_scheduler, _server, _client, _latency, _arrived) = (scheduler, server, client, latency, arrived);
        ToServer = new Pipe(scheduler, latency, Reach);
        ToClient = new Pipe(scheduler, latency, Return);
        client.OnDeath(Die);
    }

    internal Pipe ToServer { get; }

    internal Pipe ToClient { get; }

    /// <summary>
    /// Called before each frame reaches the server, and with null on close. It may break the connection to drop the frame.
    /// </summary>
    internal Action<byte[]?> Asked { get; init; } = static _ => { };

    /// <summary>Called before each frame reaches the session, and with null on close.</summary>
    internal Action<byte[]?> Answering { get; init; } = static _ => { };

    /// <summary>True until the client closes the connection.</summary>
    internal bool IsOpen { get; private set; } = true;

    /// <summary>Closes the client's side. Data already sent is still delivered.</summary>
    internal void Close()
    {
        IsOpen = false;
        ToServer.End();
    }

    /// <summary>Breaks the connection. Both sides notice after one latency.</summary>
    /// <param name="loses">Whether requests in transit are lost. Replies in transit are always lost.</param>
    internal void Break(bool loses)
    {
        if (loses)
        {
            ToServer.Cut();
        }

        ToClient.Cut();
        _scheduler.After(_latency(), () => _accepted?.Close());
        _scheduler.After(_latency(), () => Receive(null));
    }

    /// <summary>Closes the connection because the client's process was killed.</summary>
    private void Die()
    {
        if (IsOpen)
        {
            ToClient.Cut();
            Close();
        }
    }

    private void Reach(byte[]? frame)
    {
        _accepted ??= _server.Accept(ToClient);
        if (_accepted is null)
        {
            // The server is down.
            ToClient.End();
            return;
        }

        Asked(frame);
        if (!ToServer.IsCut)
        {
            _server.Receive(_accepted, frame);
        }
    }

    private void Return(byte[]? frame)
    {
        Answering(frame);
        Receive(frame);
    }

    /// <summary>A paused machine shuffles its steps, but TCP keeps the order of the frames. So each step delivers the oldest frame.</summary>
    private void Receive(byte[]? frame)
    {
        _received.Enqueue(frame);
        _client.Do(() => Deliver(_received.Dequeue()));
    }

    private void Deliver(byte[]? frame)
    {
        if (IsOpen)
        {
            _arrived(frame);
        }
    }
}
