using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>
/// Sends the same requests in the same order to Apache ZooKeeper and the embedded store, and stops at the first difference.
/// </summary>
internal sealed class ServerComparison(int apachePort, int storePort, int clients, bool isOld) : IDisposable
{
    private const int MaxHistory = 20_000;

    private readonly ServerClients _apache = new(apachePort, clients, isOld);
    private readonly ServerClients _embedded = new(storePort, clients, isOld);
    private readonly List<Request> _history = [];

    /// <summary>A description of the first difference, or null if there is none.</summary>
    internal string? Difference { get; private set; }

    /// <summary>The most recent requests, up to the first difference.</summary>
    internal IReadOnlyList<Request> History => _history;

    /// <summary>See <see cref="ReplyText.Results"/>.</summary>
    internal IReadOnlyDictionary<(OpCode Op, ErrorCode Error), int> Results => _apache.Text.Results;

    public void Dispose()
    {
        _apache.Dispose();
        _embedded.Dispose();
    }

    /// <summary>Must be called before the first request and after each restart.</summary>
    internal void Begin()
    {
        _apache.Begin();
        _embedded.Begin();
    }

    /// <summary>Closes all connections before the servers are restarted. The sessions stay open.</summary>
    internal void Disconnect() => Run(Enumerable.Range(0, clients).Select(client => new Request(OpCode.Error) { Client = client }));

    /// <summary>Sends the given number of random requests.</summary>
    internal void Run(RandomRequests random, int count) =>
        Run(
            Enumerable
                .Range(0, count)
                .Select(_ =>
                {
                    random.LastZxid = _apache.Text.Zxids.Last;
                    random.AddSequential(_apache.Text.SequentialPaths);
                    _apache.Text.SequentialPaths.Clear();
                    _embedded.Text.SequentialPaths.Clear();
                    return random.Next();
                })
        );

    /// <summary>
    /// Pipelines consecutive requests of one client. Waits for all responses before switching to another client, so that both servers
    /// execute the requests in the same order.
    /// </summary>
    internal void Run(IEnumerable<Request> requests)
    {
        List<Request> window = [];
        foreach (Request next in requests)
        {
            if (window.Count > 0 && (next.Client != window[0].Client || next.MustNotBePipelined || window[0].MustNotBePipelined))
            {
                Send(window);
                window.Clear();
            }

            if (Difference is not null)
            {
                return;
            }

            window.Add(next);
        }

        if (window.Count > 0)
        {
            Send(window);
        }
    }

    private void Send(List<Request> window)
    {
        _apache.Send(window);
        _embedded.Send(window);
        IReadOnlyList<string> expected = _apache.Receive(window);
        IReadOnlyList<string> actual = _embedded.Receive(window);
        _history.AddRange(window);
        if (_history.Count > 2 * MaxHistory)
        {
            _history.RemoveRange(0, MaxHistory);
        }

        if (!expected.SequenceEqual(actual))
        {
            int at = expected.Zip(actual).TakeWhile(lines => lines.First == lines.Second).Count();
            Difference =
                $"Apache: {expected.ElementAtOrDefault(at)}\nstore:  {actual.ElementAtOrDefault(at)}\nafter:  {actual.ElementAtOrDefault(at - 1)}";
        }
    }
}
