using System.Buffers;
using System.Buffers.Binary;
using LockService.EmbeddedStore.Connections;
using LockService.EmbeddedStore.Storage;
using Microsoft.Extensions.Logging;

namespace LockService.EmbeddedStore;

/// <summary>The server thread. It drives the <see cref="ServerStateMachine"/> and implements group commit.</summary>
/// <remarks>
/// <para>
/// Each round takes all requests from the <see cref="Inbox"/>, executes them, makes their changes durable with one disk flush, and sends
/// the responses. Requests that arrive in the meantime form the next round.
/// </para>
/// <para>
/// <b>Threading.</b> Only this thread changes the core and the outbox. Other threads add requests to the inbox, and read
/// <see cref="DiskHeadroom"/> and the counters of <see cref="StateMachine"/>.
/// </para>
/// <para>
/// <b>Failures.</b> If a round fails, none of its unsent responses is sent. The loop disconnects all clients and reloads the state from
/// disk, retrying until that succeeds. To clients this looks like a server restart.
/// </para>
/// </remarks>
internal sealed partial class ServerLoop : IDisposable
{
    /// <summary>
    /// Limits the size of one round (one group commit). The loop commits and sends the responses early once it has executed this many bytes
    /// of requests, or has queued this many bytes of responses for one client. This bounds the latency of the first requests in the round,
    /// and the memory used for responses.
    /// </summary>
    private const int RoundBytes = 1024 * 1024;

    /// <summary>The bytes added to the database file's size limit for the <see cref="Journal"/>, which is stored in that file.</summary>
    private const long JournalBytes = 4 << 20;

    private const long DiskNotFull = long.MinValue;

    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly EmbeddedStoreOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly HashSet<ClientConnection> _connections = [];
    private readonly Thread _thread;
    private volatile ServerStateMachine _stateMachine;
    private long _tickedAt;
    private long _diskHeadroom = DiskNotFull;

    /// <summary>Opens the store and starts the thread.</summary>
    /// <exception cref="IOException">The store cannot be opened.</exception>
    internal ServerLoop(EmbeddedStoreOptions options, TimeProvider clock, ILogger logger)
    {
        _options = options;
        _clock = clock;
        _logger = logger;
        _stateMachine = Open();
        _thread = new Thread(Run) { IsBackground = true, Name = "embedded-store" };
        _thread.Start();
    }

    internal Inbox Inbox { get; } = new();

    /// <summary>Shared by all connections. It is kept when the core is replaced after a failure.</summary>
    internal Outbox Outbox { get; } = new();

    /// <summary>The current core. Other threads may only read its counters, for monitoring.</summary>
    internal ServerStateMachine StateMachine => _stateMachine;

    /// <inheritdoc cref="EmbeddedServer.DiskHeadroom"/>
    internal long? DiskHeadroom
    {
        get
        {
            long headroom = Interlocked.Read(ref _diskHeadroom);
            return headroom == DiskNotFull ? null : headroom;
        }
    }

    /// <summary>Stops the thread and closes the store. Requests that are still queued get no response.</summary>
    public void Dispose()
    {
        Inbox.Close();
        _thread.Join();
        _stateMachine.Dispose();
    }

    private ServerStateMachine Open()
    {
        DurableMap? map = OpenMap();
        var store = new TreeStore(map);
        try
        {
            var stateMachine = new ServerStateMachine(_options, _clock, store, Outbox);

            // Limit the database file to four times MaxBytes. The loaded tree can be larger than MaxBytes, for example after a restart with
            // less memory. The limit is then based on the tree's size, because the file might already exceed the lower limit, which would
            // wrongly be reported as a full disk.
            map?.LimitSize((4 * Math.Max(_options.MaxBytes, stateMachine.TreeBytes)) + JournalBytes);
            PublishDiskHeadroom(stateMachine.DiskHeadroom);
            return stateMachine;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    private DurableMap? OpenMap()
    {
        if (_options.Directory is null)
        {
            return null;
        }

        var directory = new DataDirectory(_options.Directory);
        directory.ThrowIfRestoreIncomplete();

        // A reload must not create an empty store, whose fencing tokens would restart from the beginning.
        bool isReload = _stateMachine is not null;
        if (isReload && !directory.HasStore)
        {
            throw StoreDamagedException.Vanished(directory.Database);
        }

        return DurableMap.Open(directory);
    }

    private void PublishDiskHeadroom(long? headroom)
    {
        bool wasFull = Interlocked.Exchange(ref _diskHeadroom, headroom ?? DiskNotFull) != DiskNotFull;
        if (headroom is not null && !wasFull)
        {
            Log.DiskFull(_logger, _options.Directory);
        }
        else if (headroom is null && wasFull)
        {
            Log.DiskHasSpace(_logger, _options.Directory);
        }
    }

    private void ReportFailure(Exception failure)
    {
        Log.Failed(_logger, failure.Message);
        if (failure is StoreFullException)
        {
            PublishDiskHeadroom(0);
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
                PublishDiskHeadroom(_stateMachine.DiskHeadroom);
            }
            catch (Exception e)
            {
                // The in-memory tree may now contain changes that never reached the disk, so Recover discards it and reloads the stored
                // state. Clients then reconnect, and can read the znodes to find out which of their writes were committed.
                ReportFailure(e);
                _connections.UnionWith(received.Select(item => item.Connection));
                Recover();
            }
        }

        foreach (ClientConnection connection in _connections.ToArray())
        {
            connection.Close();
        }
    }

    private void Serve(IReadOnlyList<ReceivedFrames> received)
    {
        int bytes = 0;
        foreach ((ClientConnection connection, FrameBatch? frames) in received)
        {
            if (frames is not { } batch)
            {
                _stateMachine.Disconnected(connection);
                _connections.Remove(connection);
                connection.Dispose();
                continue;
            }

            if (!connection.IsClosing)
            {
                // Frames can still arrive after a disconnect was processed. Do not register such a connection again.
                _connections.Add(connection);
            }

            for (int at = 0; at < batch.Length; )
            {
                int length = BinaryPrimitives.ReadInt32BigEndian(batch.Buffer.AsSpan(at));
                _stateMachine.Handle(connection, batch.Buffer.AsSpan(at + sizeof(int), length));
                at += sizeof(int) + length;
                if (connection.Unsent > RoundBytes)
                {
                    _stateMachine.Flush();
                }
            }

            ArrayPool<byte>.Shared.Return(batch.Buffer);
            connection.OnBatchProcessed();
            bytes += batch.Length;
            if (bytes > RoundBytes)
            {
                _stateMachine.Flush();
                bytes = 0;
            }
        }

        if (UntilTick() == TimeSpan.Zero)
        {
            _stateMachine.Tick();
            _tickedAt = _clock.GetTimestamp();
        }

        _stateMachine.Flush();
    }

    private TimeSpan UntilTick()
    {
        TimeSpan left = ServerStateMachine.TickInterval - _clock.GetElapsedTime(_tickedAt);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Disconnects all clients and reloads the state from disk. Retries until it succeeds or the server is stopped.</summary>
    private void Recover()
    {
        _stateMachine.Dispose();
        while (true)
        {
            foreach (ClientConnection connection in _connections)
            {
                connection.CloseAfterFlush();
            }

            _connections.Clear();
            Outbox.Abort();
            try
            {
                _stateMachine = Open();
                return;
            }
            catch (Exception e)
            {
                ReportFailure(e);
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
        [LoggerMessage(1, LogLevel.Error, "The embedded store failed and is reloading its data from disk: {Reason}")]
        internal static partial void Failed(ILogger logger, string reason);

        [LoggerMessage(
            5,
            LogLevel.Error,
            "The disk that holds {Directory} is full. New data is rejected; renewals, releases and deletions still work. Free some disk space"
        )]
        internal static partial void DiskFull(ILogger logger, string? directory);

        [LoggerMessage(6, LogLevel.Information, "The embedded store in {Directory} has space again and accepts new data")]
        internal static partial void DiskHasSpace(ILogger logger, string? directory);
    }
}
