using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Backlog;

/// <summary>
/// The ready messages at the head of a queue, as far as this instance knows them: enough to serve the next callers without reading, and never more
/// than a few segments, however long the queue is. What this instance does to the queue is taken in without reading. What other instances do is
/// found by the numbers in the tail and by the count of returns. If the window is wrong, the lease of a message is refused, and the window is read
/// anew.
/// </summary>
/// <remarks>
/// For each priority there is a bound: every ready message with a lower number is known, and nothing is known of the others. One loop uses the
/// window. <see cref="Enqueued"/>, <see cref="Returned"/> and <see cref="Seen"/> may be called by anybody; their news wait until the loop takes
/// messages.
/// </remarks>
internal sealed class ReadyWindow(KnownQueue queue, QueueServices services)
{
    /// <summary>Ready messages known at once; what is enqueued beyond is found when it is its turn.</summary>
    private const int MaxReady = 4_096;

    /// <summary>Bytes of bodies that are kept until they are delivered.</summary>
    private const int MaxBodyBytes = 4 * 1024 * 1024;

    private const int MaxNews = 1_000;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<long, ReadyMessage>[] _ready =
    [
        .. Enumerable.Range(0, MessageName.Priorities).Select(_ => new SortedDictionary<long, ReadyMessage>()),
    ];
    private readonly long[] _bound = new long[MessageName.Priorities];
    private readonly long[] _next = new long[MessageName.Priorities];
    private readonly GroupTurns _groups = new();
    private List<Action> _news = [];
    private long _newsBytes;
    private bool _listening;
    private bool _missed;

    /// <summary>How often this instance has returned messages since <see cref="_returnsSeen"/> was read.</summary>
    private int _returnsHere;
    private int? _returnsSeen;

    /// <summary>The transaction of the last return that <see cref="_returnsSeen"/> counts.</summary>
    private long _returnsZxid;
    private ZooKeeperClient? _client;
    private int _bodyBytes;

    /// <summary>The queue that was seen last; null if there was none, or nothing is known.</summary>
    internal KnownTail? Tail { get; private set; }

    /// <summary>This instance has enqueued messages, in one unit.</summary>
    internal void Enqueued(string life, IReadOnlyList<EnqueuedMessage> messages, long committedAtMs) =>
        Hear(() => TakeIn(life, messages, committedAtMs), bytes: messages.Sum(message => message.Body.Length));

    /// <summary>This instance has made messages ready again, or the next ones of their groups, in one unit.</summary>
    /// <param name="life">The queue's.</param>
    /// <param name="messages">The messages.</param>
    /// <param name="done">Those for which their groups wait no more.</param>
    /// <param name="zxid">The transaction.</param>
    internal void Returned(string life, IReadOnlyList<ReadyMessage> messages, IReadOnlyList<MessageName> done, long zxid) =>
        Hear(
            () =>
            {
                if (Tail?.Tree.Life == life)
                {
                    done.ToList().ForEach(OfferNext);
                    messages
                        .Where(message => message.LeadsGroup || message.Name.Number < _bound[message.Name.Priority])
                        .ToList()
                        .ForEach(Add);
                }
            },
            returnedIn: zxid
        );

    /// <summary>The tail and the count of returns were read behind a watch.</summary>
    internal void Seen(ZooKeeperClient client, KnownTail tail, int returns) =>
        Hear(() =>
        {
            // This instance may have returned messages between that reading and now. Then as many returns of others are not noticed here, but by the
            // next refresh, which waits for its answer.
            if (!Knows(client, tail) || unchecked(returns - _returnsSeen!.Value - Volatile.Read(ref _returnsHere)) > 0)
            {
                Reset();
            }
            else
            {
                Foresee(tail.Record);
            }
        });

    /// <summary>Forgets everything: it cannot be relied on any more.</summary>
    internal void Reset() => Reset(null, null);

    /// <summary>Takes the first ready messages out of the window, those of higher priority first, then in order of their numbers.</summary>
    /// <param name="max">How many.</param>
    /// <param name="expired">Receives the messages that have had their time.</param>
    /// <param name="toLoad">The priority that must be loaded before anything behind it can be taken; null if everything ready is known.</param>
    internal List<ReadyMessage> Take(int max, List<ReadyMessage> expired, out int? toLoad)
    {
        TakeInNews();
        toLoad = null;
        var taken = new List<ReadyMessage>();
        long now = services.Time.Now;
        for (int priority = MessageName.Priorities - 1; priority >= 0 && taken.Count < max; priority--)
        {
            SortedDictionary<long, ReadyMessage> ready = _ready[priority];
            while (taken.Count < max && ready.Count > 0)
            {
                ReadyMessage first = ready.First().Value;
                ready.Remove(first.Name.Number);
                _bodyBytes -= first.Content?.Body.Length ?? 0;
                if (!first.Name.HasExpired(now))
                {
                    taken.Add(first);
                    continue;
                }

                expired.Add(first);
                if (!first.LeadsGroup)
                {
                    // Nobody waits for the end of a message that was never leased.
                    OfferNext(first.Name);
                }
            }

            if (taken.Count < max && _bound[priority] < _next[priority] && !_groups.IsFull)
            {
                toLoad = priority;
                break;
            }
        }

        return taken;
    }

    /// <summary>Puts back messages that were taken and not leased, for a reason that lies elsewhere.</summary>
    internal void PutBack(IEnumerable<ReadyMessage> messages)
    {
        foreach (ReadyMessage message in messages)
        {
            Offer(message);
        }
    }

    /// <summary>
    /// Reads whether there is something that is not known, and forgets everything if what is known may be wrong. The latest answer has every change that
    /// was acknowledged before.
    /// </summary>
    /// <returns>False if there is no such queue.</returns>
    internal async Task<bool> RefreshAsync(ZooKeeperClient client, bool latest, CancellationToken cancellation)
    {
        int here;
        lock (_gate)
        {
            // What this instance does from now on is heard of, and taken in behind what is read.
            _listening = true;
            here = _returnsHere;
        }

        while ((queue.Tail ?? await queue.FindAsync(client, cancellation).ConfigureAwait(false)) is { } tail)
        {
            // A new session may be with a server that is behind what was seen on the last one.
            Task sync = latest || client != _client ? client.SyncAsync(tail.Tree.Tail, cancellation) : Task.CompletedTask;
            Task<ReadBatchResult> read = client.ReadAsync(new ReadBatch().GetData(tail.Tree.Tail).GetData(tail.Tree.Returns), cancellation);
            await Task.WhenAll(sync, read).ConfigureAwait(false);
            ReadBatchResult result = await read.ConfigureAwait(false);
            if (result.Data(0) is { } node && result.Data(1) is { } returns)
            {
                tail = new KnownTail(tail.Tree, node.Stat.Version, TailRecord.Parse(node.Data));
                queue.Learn(tail);
                if (!Knows(client, tail) || returns.Stat.Version != unchecked(_returnsSeen!.Value + here))
                {
                    Reset(client, returns.Stat);
                }

                Tail = tail;
                Foresee(tail.Record);
                return true;
            }

            queue.Forget(tail);
        }

        Reset();
        return false;
    }

    /// <summary>Loads the next segment of a priority that has ready messages, or finds that there is none.</summary>
    /// <returns>False if the window must be refreshed first.</returns>
    internal async Task<bool> LoadAsync(ZooKeeperClient client, int priority, CancellationToken cancellation)
    {
        if (client != _client || Tail is not { } tail)
        {
            Reset();
            return false;
        }

        var search = new ReadySearch(new QueueReader(services.Reads, client, tail.Tree));
        (IReadOnlyList<ReadyMessage> ready, long bound) = await search
            .FindNextAsync(priority, _bound[priority], _next[priority], cancellation)
            .ConfigureAwait(false);
        await FindOccupiedAsync(client, tail.Tree, ready, cancellation).ConfigureAwait(false);
        foreach (ReadyMessage message in ready.OrderBy(message => message.Name.Number))
        {
            Add(message);
        }

        _bound[priority] = Math.Max(_bound[priority], bound);
        _next[priority] = Math.Max(_next[priority], _bound[priority]);
        return true;
    }

    /// <summary>Whether anything is known of the queue, by this session.</summary>
    private bool Knows(ZooKeeperClient client, KnownTail tail) =>
        client == _client && Tail?.Tree.Life == tail.Tree.Life && _returnsSeen is not null;

    private void Foresee(TailRecord tail)
    {
        for (int priority = 0; priority < MessageName.Priorities; priority++)
        {
            _next[priority] = Math.Max(_next[priority], tail.Next[priority]);
        }
    }

    private void TakeIn(string life, IReadOnlyList<EnqueuedMessage> messages, long committedAtMs)
    {
        foreach (EnqueuedMessage message in Tail?.Tree.Life == life ? messages : [])
        {
            (int priority, long number, _, _) = message.Name;
            _next[priority] = Math.Max(_next[priority], number + 1);
            if (number == _bound[priority] && _ready[priority].Count < MaxReady && !_groups.IsFull)
            {
                _bound[priority]++;
                if (message.Delay == TimeSpan.Zero)
                {
                    Add(
                        new ReadyMessage(
                            message.Name,
                            null,
                            _bodyBytes < MaxBodyBytes ? new MessageContent(message.Body, committedAtMs, message.GroupId) : null
                        )
                    );
                }
            }
        }
    }

    /// <summary>
    /// Finds the groups that wait for a message: it may lie in any segment. If it is ready it is offered at once, since more of its group may lie before it than
    /// are looked past.
    /// </summary>
    private async Task FindOccupiedAsync(
        ZooKeeperClient client,
        QueueTree tree,
        IReadOnlyList<ReadyMessage> ready,
        CancellationToken cancellation
    )
    {
        MessageName[] unknown =
        [
            .. ready.Select(message => message.Name).Where(name => !_groups.Knows(name)).DistinctBy(name => name.Group),
        ];
        NodeData?[] found = await services
            .Reads.GetDataAsync(client, [.. unknown.Select(tree.Group)], latest: false, cancellation)
            .ConfigureAwait(false);
        var awaited = new List<MessageName>();
        foreach ((MessageName name, NodeData? node) in unknown.Zip(found))
        {
            if (node is not null)
            {
                _groups.Occupy(name);
                awaited.AddRange(MessageName.ParseAll([Encoding.ASCII.GetString(node.Data.Span)]));
            }
        }

        IEnumerable<SeenDelivery> deliveries =
            awaited.Count == 0
                ? []
                : await new QueueReader(services.Reads, client, tree).ReadDeliveriesAsync(awaited, cancellation).ConfigureAwait(false);
        foreach (SeenDelivery back in deliveries.Where(delivery => delivery.Record is { State: DeliveryState.Returned, LeadsGroup: true }))
        {
            Add(new ReadyMessage(back.Name, back));
        }
    }

    private void Add(ReadyMessage message)
    {
        if (!_ready[message.Name.Priority].ContainsKey(message.Name.Number) && _groups.IsNext(message))
        {
            Offer(message);
        }
    }

    private void OfferNext(MessageName done)
    {
        if (_groups.End(done) is { } next)
        {
            Offer(next);
        }
    }

    private void Offer(ReadyMessage message)
    {
        if (_ready[message.Name.Priority].TryAdd(message.Name.Number, message))
        {
            _bodyBytes += message.Content?.Body.Length ?? 0;
        }
    }

    private void Hear(Action news, int bytes = 0, long returnedIn = 0)
    {
        lock (_gate)
        {
            if (_listening)
            {
                // A return that was read before it is heard of would count twice, and hide one of another instance.
                _returnsHere += returnedIn > _returnsZxid ? 1 : 0;
                _newsBytes += bytes;
                _missed |= _news.Count >= MaxNews || _newsBytes > MaxBodyBytes;
                if (_missed)
                {
                    _news.Clear();
                }
                else
                {
                    _news.Add(news);
                }
            }
        }
    }

    private void TakeInNews()
    {
        List<Action> news;
        bool missed;
        lock (_gate)
        {
            (news, _news, _newsBytes) = (_news, [], 0);
            (missed, _missed) = (_missed, false);
        }

        if (missed)
        {
            Reset();
            return;
        }

        news.ForEach(take => take());
    }

    private void Reset(ZooKeeperClient? client, Stat? returns)
    {
        Array.ForEach(_ready, ready => ready.Clear());
        Array.Clear(_bound);
        Array.Clear(_next);
        _groups.Clear();
        _bodyBytes = 0;
        (_client, _returnsSeen, Tail) = (client, returns?.Version, null);
        lock (_gate)
        {
            (_returnsHere, _returnsZxid) = (0, returns?.ModifiedZxid ?? 0);
        }
    }
}
