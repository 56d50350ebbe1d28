using System.Net;
using System.Text;

namespace LockService.Benchmarks.Load;

/// <summary>
/// A load generator for thousands of clients that behave like the client libraries. Each request has an idempotency key and a timeout.
/// After a timeout, a lost connection, a 429 or a 5xx, the client sends the same request again about a second later.
/// </summary>
/// <remarks>One thread serves all clients, so that the generator leaves most of the CPU time to the servers. Not thread-safe.</remarks>
/// <param name="servers">The servers. Clients are assigned to them in round-robin order.</param>
internal sealed class Crowd(IReadOnlyList<Uri> servers) : IDisposable
{
    /// <summary>How long a client waits for a response before it closes its connection.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(5);

    private readonly Epoll _epoll = new();
    private readonly List<Client> _clients = [];
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private long _rejections;
    private long _failures;

    private enum Phase
    {
        Pausing,
        Connecting,
        AwaitingResponse,
    }

    private TimeSpan Now => TimeProvider.System.GetElapsedTime(_start);

    private long Cycles => _clients.Sum(client => client.Conversation.Cycles);

    /// <summary>Adds clients. They all connect as soon as the crowd runs.</summary>
    internal void Add(IEnumerable<Conversation> conversations)
    {
        foreach (Conversation conversation in conversations)
        {
            _clients.Add(new Client(_clients.Count, conversation));
        }
    }

    /// <summary>Drives the clients on a dedicated thread. The requests that are in flight at the end continue in the next run.</summary>
    internal Task<CrowdFigures> RunAsync(TimeSpan duration) =>
        Task.Factory.StartNew(() => Run(duration), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Dispose()
    {
        _clients.ForEach(client => client.Close());
        _epoll.Dispose();
    }

    /// <summary>Inserts a new key after the request line.</summary>
    private static byte[] WithKey(ReadOnlySpan<byte> request)
    {
        int headers = request.IndexOf((byte)'\n') + 1;
        byte[] key = Encoding.ASCII.GetBytes($"Idempotency-Key: {Guid.NewGuid():N}\r\n");
        return [.. request[..headers], .. key, .. request[headers..]];
    }

    private CrowdFigures Run(TimeSpan duration)
    {
        (TimeSpan began, long cycles) = (Now, Cycles);
        (_rejections, _failures) = (0, 0);
        for (TimeSpan now = began; now < began + duration; now = Now)
        {
            foreach (Client client in _clients)
            {
                if (client.DueAt <= now || client.Phase == Phase.Connecting)
                {
                    Wake(client);
                }
            }

            TimeSpan nextTick = Now + s_tick;
            do
            {
                int ready = _epoll.Wait(nextTick - Now);
                for (int i = 0; i < ready; i++)
                {
                    Receive(_clients[_epoll.Number(i)]);
                }
            } while (Now < nextTick);
        }

        return new CrowdFigures(Cycles - cycles, (Now - began).TotalSeconds, _rejections, _failures);
    }

    private void Wake(Client client)
    {
        if (client.Phase == Phase.Pausing)
        {
            client.DueAt = Now + s_timeout;
        }
        else if (client.DueAt <= Now)
        {
            Disconnect(client);
            return;
        }

        if (client.Connection is null)
        {
            var server = new IPEndPoint(IPAddress.Loopback, servers[client.Number % servers.Count].Port);
            client.Connection = new HttpConnection(server);
            client.Connection.WatchWith(_epoll, client.Number);
        }

        if (client.Request.IsEmpty)
        {
            ReadOnlyMemory<byte> request = client.Conversation.NextRequest();
            client.Request = client.Conversation.IsIdempotent ? request : WithKey(request.Span);
        }

        client.Phase = client.Connection.TrySend(client.Request) ? Phase.AwaitingResponse : Phase.Connecting;
    }

    private void Receive(Client client)
    {
        try
        {
            if (client.Connection!.TryReceive(out HttpResponse response))
            {
                Take(client, response);
            }
        }
        catch (IOException)
        {
            Disconnect(client);
        }
    }

    private void Take(Client client, HttpResponse response)
    {
        if (response.Status is 429 or >= 500)
        {
            _rejections += response.Status == 429 ? 1 : 0;
            _failures += response.Status == 429 ? 0 : 1;
            BackOff(client);
            return;
        }

        client.Request = default;
        if (!client.Conversation.Take(response))
        {
            _failures++;
            BackOff(client);
            return;
        }

        TimeSpan pause = client.Conversation.Pause;
        (client.Phase, client.DueAt) = (Phase.Pausing, Now + pause);
        if (pause == TimeSpan.Zero)
        {
            Wake(client);
        }
    }

    private void Disconnect(Client client)
    {
        _failures++;
        client.Close();
        BackOff(client);
    }

    private void BackOff(Client client) =>
        (client.Phase, client.DueAt) = (Phase.Pausing, Now + TimeSpan.FromMilliseconds(Random.Shared.Next(750, 1250)));

    private sealed class Client(int number, Conversation conversation)
    {
        internal int Number => number;

        internal Conversation Conversation => conversation;

        internal HttpConnection? Connection { get; set; }

        /// <summary>The request that has no final response yet; empty if there is none.</summary>
        internal ReadOnlyMemory<byte> Request { get; set; }

        internal Phase Phase { get; set; }

        /// <summary>When the pause ends, or the request times out.</summary>
        internal TimeSpan DueAt { get; set; }

        internal void Close()
        {
            Connection?.Dispose();
            Connection = null;
        }
    }
}

/// <summary>The result of one run of a <see cref="Crowd"/>.</summary>
/// <param name="Cycles">The number of completed cycles.</param>
/// <param name="Seconds">The length of the run.</param>
/// <param name="Rejections">The number of 429 responses.</param>
/// <param name="Failures">The number of timeouts, lost connections and other errors.</param>
internal sealed record CrowdFigures(long Cycles, double Seconds, long Rejections, long Failures)
{
    internal double PerSecond => Cycles / Seconds;
}
