using LockService.Node.Tests.Wire;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Tests.Differential;

/// <summary>Has two servers carry out the same requests in the same order, until they differ.</summary>
internal sealed class Duel(int apachePort, int nodePort, int clients, bool isOld) : IDisposable
{
    private const int MaxHistory = 20_000;

    private readonly Contestant _apache = new(apachePort, clients, isOld);
    private readonly Contestant _node = new(nodePort, clients, isOld);
    private readonly List<Request> _history = [];

    /// <summary>What differed, for people; null as long as nothing does.</summary>
    internal string? Difference { get; private set; }

    /// <summary>The last requests, until the difference.</summary>
    internal IReadOnlyList<Request> History => _history;

    /// <summary>See <see cref="ReplyText.Results"/>.</summary>
    internal IReadOnlyDictionary<(OpCode Op, ErrorCode Error), int> Results => _apache.Text.Results;

    public void Dispose()
    {
        _apache.Dispose();
        _node.Dispose();
    }

    /// <summary>Is called before the first request and after each restart.</summary>
    internal void Begin()
    {
        _apache.Begin();
        _node.Begin();
    }

    /// <summary>Drops all connections, so that the servers can be started again. Sessions stay.</summary>
    internal void Disconnect() => Run(Enumerable.Range(0, clients).Select(client => new Request(OpCode.Error) { Client = client }));

    /// <summary>Carries out so many random requests.</summary>
    internal void Run(RandomRequests random, int count) =>
        Run(
            Enumerable
                .Range(0, count)
                .Select(_ =>
                {
                    random.LastZxid = _apache.Text.Zxids.Last;
                    random.AddNumbered(_apache.Text.Numbered);
                    _apache.Text.Numbered.Clear();
                    _node.Text.Numbered.Clear();
                    return random.Next();
                })
        );

    /// <summary>
    /// Requests of one client are on the way together. Before another client's turn all are answered, so that both servers see one order.
    /// </summary>
    internal void Run(IEnumerable<Request> requests)
    {
        List<Request> window = [];
        foreach (Request next in requests)
        {
            if (window.Count > 0 && (next.Client != window[0].Client || next.IsAlone || window[0].IsAlone))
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
        _node.Send(window);
        IReadOnlyList<string> expected = _apache.Receive(window);
        IReadOnlyList<string> actual = _node.Receive(window);
        _history.AddRange(window);
        if (_history.Count > 2 * MaxHistory)
        {
            _history.RemoveRange(0, MaxHistory);
        }

        if (!expected.SequenceEqual(actual))
        {
            int at = expected.Zip(actual).TakeWhile(lines => lines.First == lines.Second).Count();
            Difference =
                $"Apache: {expected.ElementAtOrDefault(at)}\nnode:   {actual.ElementAtOrDefault(at)}\nafter:  {actual.ElementAtOrDefault(at - 1)}";
        }
    }
}
