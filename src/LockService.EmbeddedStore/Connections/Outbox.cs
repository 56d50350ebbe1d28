namespace LockService.EmbeddedStore.Connections;

/// <summary>The connections that have output waiting for the next commit. Only the server thread uses it.</summary>
internal sealed class Outbox
{
    private readonly List<ClientConnection> _order = [];
    private readonly HashSet<ClientConnection> _listed = [];

    internal void Add(ClientConnection connection)
    {
        if (_listed.Add(connection))
        {
            _order.Add(connection);
        }
    }

    /// <summary>Sends the pending output of all connections.</summary>
    internal void Flush()
    {
        foreach (ClientConnection connection in _order)
        {
            connection.FlushOutput();
        }

        _order.Clear();
        _listed.Clear();
    }

    /// <summary>Closes all connections that have pending output, without sending it.</summary>
    internal void Abort()
    {
        foreach (ClientConnection connection in _order)
        {
            connection.Close();
        }

        _order.Clear();
        _listed.Clear();
    }
}
