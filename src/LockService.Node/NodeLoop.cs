using System.Buffers;
using System.Buffers.Binary;
using LockService.Node.Connections;
using LockService.Node.Storage;
using Microsoft.Extensions.Logging;

namespace LockService.Node;

/// <summary>
/// The node's one thread. It carries out what has come in, makes that durable with one write to the disk, and answers. What comes in meanwhile is the
/// next round.
/// </summary>
internal sealed partial class NodeLoop : IDisposable
{
    /// <summary>
    /// After so many bytes of requests a round ends, so that the first in it do not wait for all others. So it does after as many bytes of answers to one
    /// client: small requests can have large answers.
    /// </summary>
    private const int RoundBytes = 1024 * 1024;

    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly NodeOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly HashSet<ClientConnection> _connections = [];
    private readonly Thread _thread;
    private volatile NodeCore _core;
    private long _tickedAt;

    /// <summary>Opens the store and starts to serve.</summary>
    /// <exception cref="IOException">The store cannot be opened.</exception>
    internal NodeLoop(NodeOptions options, TimeProvider clock, ILogger logger)
    {
        _options = options;
        _clock = clock;
        _logger = logger;
        _core = Open();
        _thread = new Thread(Run) { IsBackground = true, Name = "zookeeper-node" };
        _thread.Start();
    }

    internal Inbox Inbox { get; } = new();

    /// <summary>Outlives the cores: connections are made with it.</summary>
    internal Outbox Outbox { get; } = new();

    /// <summary>The present state, for people.</summary>
    internal NodeCore Core => _core;

    /// <summary>Ends the thread; what was acknowledged is on the disk.</summary>
    public void Dispose()
    {
        Inbox.Close();
        _thread.Join();
        _core.Dispose();
    }

    /// <exception cref="IOException">The store cannot be opened, or has no room for a beginning.</exception>
    private NodeCore Open()
    {
        var store = new TreeStore(_options.Directory is { } directory ? DurableMap.Open(directory, _options.MaxBytes * 4) : null);
        try
        {
            return new NodeCore(_options, _clock, store, Outbox);
        }
        catch (StoreFullException e)
        {
            store.Dispose();
            throw new IOException(e.Message, e);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    private void Run()
    {
        _tickedAt = _clock.GetTimestamp();
        while (Inbox.Take(UntilTick()) is { } received)
        {
            try
            {
                Serve(received);
            }
            catch (Exception e)
            {
                // Nobody was answered, and the memory may have what the disk has not. Clients come back to their sessions and find out.
                Log.Failed(_logger, e.Message);
                _connections.UnionWith(received.Select(item => item.Connection));
                Recover();
            }
        }

        foreach (ClientConnection connection in _connections.ToArray())
        {
            connection.Close();
        }
    }

    private void Serve(IReadOnlyList<Received> received)
    {
        int bytes = 0;
        foreach ((ClientConnection connection, FrameBatch? frames) in received)
        {
            if (frames is not { } batch)
            {
                _core.Disconnected(connection);
                _connections.Remove(connection);
                connection.Dispose();
                continue;
            }

            if (!connection.IsEnding)
            {
                // Otherwise the last that came from one that is gone already.
                _connections.Add(connection);
            }

            for (int at = 0; at < batch.Length; )
            {
                int length = BinaryPrimitives.ReadInt32BigEndian(batch.Buffer.AsSpan(at));
                _core.Handle(connection, batch.Buffer.AsSpan(at + sizeof(int), length));
                at += sizeof(int) + length;
                if (connection.Unsent > RoundBytes)
                {
                    _core.Flush();
                }
            }

            ArrayPool<byte>.Shared.Return(batch.Buffer);
            connection.Served();
            bytes += batch.Length;
            if (bytes > RoundBytes)
            {
                _core.Flush();
                bytes = 0;
            }
        }

        if (UntilTick() == TimeSpan.Zero)
        {
            _core.Tick();
            _tickedAt = _clock.GetTimestamp();
        }

        _core.Flush();
    }

    private TimeSpan UntilTick()
    {
        TimeSpan left = NodeCore.TickInterval - _clock.GetElapsedTime(_tickedAt);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Cuts all clients off and reads everything anew, until that works.</summary>
    private void Recover()
    {
        _core.Dispose();
        while (true)
        {
            foreach (ClientConnection connection in _connections)
            {
                connection.End();
            }

            _connections.Clear();
            Outbox.Drop();
            try
            {
                _core = Open();
                return;
            }
            catch (Exception e)
            {
                Log.Failed(_logger, e.Message);
            }

            if (Inbox.Take(s_pauseAfterFailure) is not { } received)
            {
                return;
            }

            _connections.UnionWith(received.Select(item => item.Connection));
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Error,
            "The embedded store could not write to its disk, has answered nobody, and reads its state anew: {Reason}"
        )]
        internal static partial void Failed(ILogger logger, string reason);
    }
}
