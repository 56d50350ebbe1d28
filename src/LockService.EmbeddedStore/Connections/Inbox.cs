namespace LockService.EmbeddedStore.Connections;

/// <summary>
/// The queue that carries requests from the connections' threads to the server thread. Thread-safe, with a single consumer.
/// </summary>
internal sealed class Inbox
{
    private readonly object _gate = new();
    private List<ReceivedFrames> _waiting = [];
    private List<ReceivedFrames> _taken = [];
    private bool _closed;

    /// <summary>Queues frames, or null to report a disconnect. If the inbox is closed, closes the connection instead.</summary>
    internal void Add(ClientConnection connection, FrameBatch? frames)
    {
        lock (_gate)
        {
            if (!_closed)
            {
                _waiting.Add(new ReceivedFrames(connection, frames));
                if (_waiting.Count == 1)
                {
                    Monitor.Pulse(_gate);
                }

                return;
            }
        }

        connection.Close();
    }

    /// <summary>Waits until the inbox is not empty or the timeout elapses.</summary>
    /// <returns>Everything queued since the last call, valid until the next call. Null if the inbox is closed.</returns>
    internal IReadOnlyList<ReceivedFrames>? Take(TimeSpan timeout)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0 && !_closed && timeout > TimeSpan.Zero)
            {
                Monitor.Wait(_gate, timeout);
            }

            _taken.Clear();
            (_waiting, _taken) = (_taken, _waiting);
            return _closed ? null : _taken;
        }
    }

    internal void Close()
    {
        lock (_gate)
        {
            _closed = true;
            Monitor.Pulse(_gate);
        }
    }
}
