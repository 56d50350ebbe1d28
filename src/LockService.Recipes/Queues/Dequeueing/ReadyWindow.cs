using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Indexing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// This instance's cache of the ready messages at the head of a queue. It holds at most a few segments of each priority, however long the
/// queue is.
/// </summary>
/// <remarks>
/// This instance's own changes are applied to the window without a read. Enqueues by other instances are detected through the tail's next
/// message numbers. A <em>return</em>, a write that makes a message ready again or unblocks its group, is detected through the version of
/// <see cref="QueueTree.Returns"/>, which each return increments. A stale window cannot cause a double delivery: the write that leases the
/// message fails its version check, and the window is reloaded. It could cause a wrong order, which <see cref="AddOrderChecks"/> prevents.
/// <para>If a retry (<see cref="DeliveryRecord.IsRetry"/>) kept its position, messages that keep failing would starve all later ones. So
/// each priority's retries are kept apart (<see cref="ReadyRetries"/>), and alternate with its other messages, here called <em>first
/// deliveries</em>. A retry already blocks its group, so only first deliveries are held back by <see cref="MessageGroups"/>.</para>
/// <para>Invariant: each priority has a message number, its <em>bound</em>, such that the window knows every ready first delivery with a
/// lower number. Loading a segment raises the bound. A load serves several priorities at once, because one round trip for each would
/// outlast a turn.</para>
/// <para>Every return by another instance resets the window, which would then read all blocked messages again. So once it has met a
/// blocked group, it opens a <see cref="QueueIndex"/>, which outlasts resets. While the index is open, it supplies the first deliveries of
/// each write. The window then lacks the messages that wait behind them, so it discards these first deliveries before any update.</para>
/// <para>Threading: the dequeue loop owns the window. Other threads post to the <see cref="QueueInbox"/>, and the loop applies
/// their updates in <see cref="CatchUp"/>. Loading a segment does not advance the tail that the window describes, so a stream of changes
/// cannot keep the loop loading forever.</para>
/// </remarks>
internal sealed class ReadyWindow(
    QueueTailCache tailCache,
    QueueInbox inbox,
    QueueIndexWatcher indexWatcher,
    TtlTimers ttls,
    QueueStore store,
    QueueWriter writer
)
{
    /// <summary>
    /// The limit on cached messages per priority. Messages that this instance enqueues beyond the limit are not cached, and are read from
    /// ZooKeeper when dequeues reach them.
    /// </summary>
    private const int MaxReady = 4_096;

    private readonly WindowRetries _retries = new(ttls);
    private readonly SortedDictionary<long, ReadyMessage>[] _ready =
    [
        .. Enumerable.Range(0, MessageName.Priorities).Select(_ => new SortedDictionary<long, ReadyMessage>()),
    ];
    private readonly long[] _bound = new long[MessageName.Priorities];
    private readonly long[] _next = new long[MessageName.Priorities];
    private readonly MessageGroups _groups = new();
    private readonly SegmentGroupCache _segmentGroups = new();

    /// <summary>
    /// The version of <see cref="QueueTree.Returns"/> that the window reflects: the version at the last reset, plus this instance's returns
    /// that have been applied since. If the znode has a higher version, another instance has written it.
    /// </summary>
    private int _returnsVersion;

    /// <summary>The zxid of the last write to <see cref="QueueTree.Returns"/> before the last reset.</summary>
    private long _returnsZxid;
    private StoreSession? _session;

    /// <summary>Whether the first deliveries are the result of a search of the index.</summary>
    private bool _isFromIndex;

    /// <summary>Whether the last load met a blocked group, so that the next load opens the index.</summary>
    private bool _hasMetBlockedGroup;

    /// <summary>Whether the last load found a message with a group.</summary>
    private bool _hasSeenGroups;

    /// <summary>
    /// The highest priority that had a backlog when first deliveries were last found, or else 0. Loads leave out the lower priorities,
    /// whose listings may be large. It outlasts resets, so that a <see cref="ReadySearch"/> need not count the backlog again.
    /// </summary>
    private int _backlogPriority;

    /// <summary>The number of messages that the queue had received when <see cref="_backlogPriority"/> was set.</summary>
    private long _enqueuedAtBacklog;

    /// <summary>The tail that the window describes; null if the queue does not exist or the window was reset.</summary>
    internal VersionedTail? Tail { get; private set; }

    /// <inheritdoc cref="ReadyRetries.HasPosition"/>
    internal bool IsAmongRetries => _retries.HasPosition;

    /// <summary>Whether the window has been loaded, and has no message groups or retries, which a reload would leave stale.</summary>
    private bool CanReload => _groups.IsEmpty && _retries.IsEmpty && Array.Exists(_bound, bound => bound > 0);

    /// <summary>Applies the queued updates, and takes over the latest tail that this instance knows.</summary>
    internal void CatchUp()
    {
        if (_isFromIndex)
        {
            ClearFirstDeliveries();
        }

        ApplyUpdates();

        // Take the tail after the updates. It then includes every message that was enqueued before the messages that the updates have added.
        if (tailCache.Tail is { } tail && tail.Tree.Incarnation == Tail?.Tree.Incarnation)
        {
            SetTail(tail);
        }
    }

    /// <summary>
    /// Makes a write fail if the window may lack a message that should be delivered before those in it: a new message with a priority above
    /// 0, or one that has become ready again.
    /// </summary>
    internal void AddOrderChecks(AtomicWrite write) =>
        write.Check(Tail!.Tree.PriorityVersion, Tail.Record.PriorityVersion).Check(Tail.Tree.Returns, _returnsVersion);

    /// <summary>Empties the window, because it may be stale.</summary>
    internal void Reset() => Reset(null, null);

    /// <summary>
    /// Empties the window, because another instance serves the queue too. That will happen at every turn, so if the queue has groups, the
    /// next load opens the index instead of reading them each time.
    /// </summary>
    internal void ResetAfterTurn()
    {
        _hasMetBlockedGroup |= _hasSeenGroups;
        Reset();
    }

    /// <summary>
    /// Returns the next ready messages, by descending priority. They stay in the window until <see cref="Remove"/>. Only expired messages
    /// are dropped, which resets the window if it lacks the next message of their group.
    /// </summary>
    /// <param name="retriesFirst">Whether all retries of a priority precede its first deliveries, instead of alternating with them.</param>
    /// <param name="toLoad">What must be loaded before more messages can be found; null if no load is needed.</param>
    internal List<ReadyMessage> Peek(int max, bool retriesFirst, out WindowGap? toLoad)
    {
        toLoad = null;
        var found = new List<ReadyMessage>();
        for (int priority = MessageName.Priorities - 1; priority >= 0 && found.Count < max && toLoad is null; priority--)
        {
            toLoad = PeekAtPriority(priority, max, retriesFirst, found);
        }

        if (toLoad is null && Array.Exists(_bound, bound => bound > 0))
        {
            _backlogPriority = Enumerable.Range(0, MessageName.Priorities).LastOrDefault(HasBacklog);
            _enqueuedAtBacklog = _next.Sum();
        }

        return found;
    }

    /// <summary>Removes a message that has been leased, which also decides what comes next in its priority.</summary>
    internal void Remove(ReadyMessage leased)
    {
        if (!leased.IsRetry)
        {
            Withdraw(leased);
        }

        _retries[leased.Name.Priority].OnLeased(leased, _next[leased.Name.Priority]);
    }

    /// <summary>
    /// Replaces the ready messages, because another instance has probably leased some. The tail and the first segment of each priority are
    /// read in one round trip, where a reset would need two or more. The window is reset instead unless <see cref="CanReload"/> is true.
    /// </summary>
    /// <remarks>
    /// With <see cref="Freshness.Session"/>, the reload misses returned messages, so the next write needs <see cref="AddOrderChecks"/>.
    /// Otherwise it is as good as <see cref="RefreshAsync"/>, and resets the window if any message has been returned.
    /// </remarks>
    /// <returns>False if the window was reset.</returns>
    internal async Task<bool> ReloadAsync(StoreSession session, Freshness freshness, CancellationToken cancellationToken)
    {
        if (session != _session || !CanReload)
        {
            Reset();
            return false;
        }

        QueueTree tree = Tail!.Tree;
        QueueReader reader = store.ReaderOf(session, tree);
        long[] bounds = [.. _bound.Select((bound, priority) => Math.Min(bound, _ready[priority].Keys.FirstOrDefault(bound)))];
        SegmentName[] segments =
        [
            .. PrioritiesToLoad(MessageName.Priorities - 1)
                .Where(priority => _bound[priority] > 0)
                .Select(priority => new MessageName(priority, bounds[priority], 0).Segment),
        ];

        // Request the tail first. A session's requests are served in order, so the listings then include every message that the tail
        // counts. In the other order, a bound could pass a message that its listing lacks, and later messages would overtake it.
        Task<ReadBatchResult> reading = session.Direct.ReadAsync(
            new ReadBatch().GetData(tree.Tail).GetData(tree.Returns),
            freshness,
            cancellationToken
        );
        Task<SegmentContent[]> listing = reader.ListForDequeueAsync(
            [.. segments.Select(segment => (segment, _next[segment.Priority]))],
            cancellationToken
        );
        await Task.WhenAll(reading, listing);
        ReadBatchResult read = await reading;
        bool missesReturn = freshness != Freshness.Session && read.Data(1)?.Stat.Version != _returnsVersion;
        if (read.Data(0) is not { } node || missesReturn)
        {
            Reset();
            return false;
        }

        SetTail(VersionedTail.From(tree, node));
        tailCache.Update(Tail);
        bounds.CopyTo(_bound, 0);
        WithdrawAll();
        var listed = segments.Zip(await listing, (segment, content) => (Range: RangeOf(segment.Priority), segment, content));
        SearchResult[] results = await new ReadySearch(reader).FindInAsync(
            [.. listed.Where(one => one.Range.Bound < one.Range.Next)],
            cancellationToken
        );
        await AddAsync(reader, tree, results, cancellationToken);
        return true;
    }

    /// <summary>
    /// Reads the tail to detect new messages, and the returns znode to detect messages that another instance has made ready again. In the
    /// second case the window is reset, because it cannot tell which messages those are.
    /// </summary>
    /// <returns>False if the queue does not exist.</returns>
    internal async Task<bool> RefreshAsync(StoreSession session, Freshness freshness, CancellationToken cancellationToken)
    {
        // This instance's changes from here on are applied on top of the read.
        inbox.IsCollecting = true;
        while (await tailCache.GetOrFindAsync(session, cancellationToken) is { } tail)
        {
            // Sync on a new session too, because its server may lag behind the server from which the window was loaded.
            Task sync = session.Direct.CatchUpAsync(session == _session ? freshness : Freshness.Latest, cancellationToken);
            Task<ReadBatchResult> read = session.Direct.ReadAsync(
                new ReadBatch().GetData(tail.Tree.Tail).GetData(tail.Tree.Returns).GetChildren(tail.Tree.Folder(QueueFolder.Retryable)),
                Freshness.Session,
                cancellationToken
            );

            // Count the retries after the returns znode is read, so that the counts reflect every return that its version does.
            QueueReader reader = store.ReaderOf(session, tail.Tree);
            Task<SegmentSizes> counting = _retries.CountKnownAsync(reader, cancellationToken);
            await Task.WhenAll(sync, read, counting);
            ReadBatchResult result = await read;
            if (result.Data(0) is { } node)
            {
                NodeData returns = result.Data(1) ?? throw tail.Tree.Damaged(tail.Tree.Returns);
                tail = VersionedTail.From(tail.Tree, node);
                tailCache.Update(tail);
                int ownReturns = inbox.CountReturns(after: _returnsZxid, upTo: returns.Stat.ModifiedZxid);
                if (!Knows(session, tail) || returns.Stat.Version != unchecked(_returnsVersion + ownReturns))
                {
                    SegmentName[] withRetries = await _retries.FindSegmentsAsync(
                        reader,
                        result.Children(2),
                        await counting,
                        cancellationToken
                    );
                    Reset(session, returns.Stat);
                    foreach (SegmentName segment in withRetries)
                    {
                        _retries[segment.Priority].MarkUnlisted(segment);
                    }
                }

                SetTail(tail);
                CatchUp();
                return true;
            }

            tailCache.Invalidate(tail);
        }

        Reset();
        return false;
    }

    /// <summary>Loads the next messages of a priority and of those below it, or finds that there are none.</summary>
    /// <returns>False if the window must be refreshed first.</returns>
    internal async Task<bool> LoadAsync(StoreSession session, WindowGap gap, CancellationToken cancellationToken)
    {
        if (session != _session || Tail is not { } tail)
        {
            Reset();
            return false;
        }

        bool isIndexed = await indexWatcher.TryUseAsync(session, tail.Tree, index => LoadFromIndexAsync(index, gap, cancellationToken));
        if (isIndexed)
        {
            return true;
        }

        if (_isFromIndex)
        {
            // The index has just been closed. Reading on from its bounds could offer a message ahead of an earlier one of its group.
            ClearFirstDeliveries();
            return true;
        }

        if (_hasMetBlockedGroup)
        {
            _hasMetBlockedGroup = false;
            await indexWatcher.OpenAsync(session, tail, cancellationToken);
            return true;
        }

        SegmentName next = RangeOf(gap.Priority).First;
        if (!gap.IsInRetries && _segmentGroups.Of(tail.Tree, next)?.All(group => _groups.Drops(group, next)) == true)
        {
            _bound[gap.Priority] = next.End;
            return true;
        }

        // Retries and first deliveries alternate, so several messages need both. The two loads change separate parts of the window.
        QueueReader reader = store.ReaderOf(session, tail.Tree);
        Task retries = gap.IsInRetries || gap.Wanted > 1 ? LoadRetriesAsync(reader, gap, cancellationToken) : Task.CompletedTask;
        Task others = !gap.IsInRetries || gap.Wanted > 1 ? LoadFirstDeliveriesAsync(reader, gap, cancellationToken) : Task.CompletedTask;
        await Task.WhenAll(retries, others);
        _hasMetBlockedGroup |= gap.IsInRetries && _retries.BlockAnyGroup;
        return true;
    }

    private async Task LoadFirstDeliveriesAsync(QueueReader reader, WindowGap gap, CancellationToken cancellationToken)
    {
        SearchRange[] ranges =
        [
            .. PrioritiesToLoad(gap.Priority)
                .Where(priority => _ready[priority].Keys.TakeWhile(number => number < _bound[priority]).Count() < gap.Wanted)
                .Select(RangeOf)
                .Where(range => range.Bound < range.Next),
        ];
        if (ranges.Length > 0)
        {
            bool mayMeetBacklog = gap.Priority < _backlogPriority || _next.Sum() - _enqueuedAtBacklog > SegmentName.Size;
            SearchResult[] results = await new ReadySearch(reader).FindNextAsync(ranges, mayMeetBacklog, cancellationToken);
            await AddAsync(reader, Tail!.Tree, results, cancellationToken);
        }
    }

    /// <summary>A priority and those below it, highest first, as far as the dequeues may get.</summary>
    private IEnumerable<int> PrioritiesToLoad(int highest)
    {
        int[] backlogs = [0, _backlogPriority, _retries.BacklogPriority];
        int lowest = backlogs.Where(priority => priority <= highest).Max();
        return Enumerable.Range(lowest, highest - lowest + 1).Reverse();
    }

    private bool HasBacklog(int priority) =>
        _ready[priority].Count > 0 && _ready[priority].Count + _next[priority] - _bound[priority] >= ReadySearch.MinBacklog;

    private SearchRange RangeOf(int priority) => new(priority, _bound[priority], _next[priority]);

    private Task LoadRetriesAsync(IRetryReader reader, WindowGap gap, CancellationToken cancellationToken)
    {
        int[] priorities =
        [
            .. PrioritiesToLoad(gap.Priority)
                .Where(priority => _retries[priority].InOrder(_next[priority]).Take(gap.Wanted).Contains(null)),
        ];
        return _retries.LoadAsync(reader, Tail!.Tree, priorities, _next, cancellationToken);
    }

    /// <summary>Loads the next retries, or replaces the first deliveries of all priorities.</summary>
    private async Task LoadFromIndexAsync(QueueIndex index, WindowGap gap, CancellationToken cancellationToken)
    {
        if (gap.IsInRetries)
        {
            await LoadRetriesAsync(index, gap, cancellationToken);
            return;
        }

        List<ReadyMessage>? found = await index.SearchAsync(gap.Wanted, _next, cancellationToken);
        if (found is null)
        {
            return;
        }

        ClearFirstDeliveries();
        _isFromIndex = true;
        foreach (ReadyMessage message in found)
        {
            Offer(message);
        }

        _next.CopyTo(_bound, 0);
        if (found.Count == gap.Wanted)
        {
            // The search stopped at this message.
            MessageName last = found[^1].Name;
            _bound[last.Priority] = last.Number + 1;
            Array.Clear(_bound, 0, last.Priority);
        }
    }

    /// <summary>Adds a priority's messages to <paramref name="found"/>, alternating between retries and first deliveries.</summary>
    private WindowGap? PeekAtPriority(int priority, int max, bool retriesFirst, List<ReadyMessage> found)
    {
        var retries = new Queue<VersionedDelivery?>(_retries[priority].InOrder(_next[priority]).Take(max));
        using IEnumerator<ReadyMessage> firstDeliveries = FirstDeliveries(priority).GetEnumerator();
        bool prefersRetry = _retries[priority].AreNext;
        while (found.Count < max)
        {
            if (retries.Count > 0 && (prefersRetry || retriesFirst))
            {
                if (retries.Dequeue() is not { } retry)
                {
                    return new WindowGap(priority, IsInRetries: true, max);
                }

                found.Add(new ReadyMessage(retry.Name, retry));
                prefersRetry = false;
                continue;
            }

            if (firstDeliveries.MoveNext())
            {
                found.Add(firstDeliveries.Current);
            }
            else if (_bound[priority] < _next[priority])
            {
                return new WindowGap(priority, IsInRetries: false, max);
            }
            else if (retries.Count == 0)
            {
                break;
            }

            prefersRetry = true;
        }

        return null;
    }

    /// <summary>Enumerates a priority's first deliveries, and drops the expired messages that it passes.</summary>
    private IEnumerable<ReadyMessage> FirstDeliveries(int priority)
    {
        long from = 0;
        while (true)
        {
            // The head of a group may have been added from beyond the bound. It must wait until the messages before it are loaded.
            IEnumerable<ReadyMessage> known = _ready[priority]
                .Values.SkipWhile(message => message.Name.Number < from)
                .TakeWhile(message => message.Name.Number < _bound[priority]);
            ReadyMessage? expired = null;
            foreach (ReadyMessage message in known)
            {
                if (message.Name.HasExpired(ttls.Now))
                {
                    expired = message;
                    break;
                }

                yield return message;
            }

            if (expired is not { } dropped)
            {
                yield break;
            }

            // This changes the dictionary, so its enumeration starts again.
            DropExpired(dropped);
            from = dropped.Name.Number + 1;
        }
    }

    private void DropExpired(ReadyMessage expired)
    {
        Withdraw(expired);
        ttls.Track(Tail!.Tree, expired.Name);
        if (!expired.BlocksGroup)
        {
            // Other messages of its group may be held back behind it. It does not own the group's znode, so its deletion will not report
            // the group as unblocked. Offer the group's next message now.
            OfferNext(expired.Name);
        }
    }

    /// <summary>Adds the first deliveries that a <see cref="ReadySearch"/> has found, and raises the bounds of their priorities.</summary>
    private async Task AddAsync(QueueReader reader, QueueTree tree, SearchResult[] results, CancellationToken cancellationToken)
    {
        ReadyMessage[] ready = [.. results.SelectMany(result => result.Ready).OrderBy(message => message.Name, MessageName.DeliveryOrder)];
        await ttls.ObserveAsync(tree, ready.Select(message => message.Name), cancellationToken);
        await FindBlockedGroupsAsync(reader, tree, ready, cancellationToken);
        foreach (ReadyMessage message in ready)
        {
            Add(message);
        }

        foreach ((SearchRange range, _, long bound, var listed) in results)
        {
            Invariant.Check(bound > _bound[range.Priority], "Every load advances the bound, or the dequeue loop would spin.");
            _bound[range.Priority] = bound;
            if (listed is not (SegmentName segment, SegmentContent content))
            {
                continue;
            }

            if (segment.End <= range.Next)
            {
                _segmentGroups.Remember(tree, segment, content.On(QueueFolder.Messages));
            }

            foreach (string directory in content.Directories)
            {
                writer.OnDirectorySeen(directory);
            }
        }
    }

    /// <summary>Whether the window describes this incarnation of the queue and was loaded on this session.</summary>
    private bool Knows(StoreSession session, VersionedTail tail) => session == _session && Tail?.Tree.Incarnation == tail.Tree.Incarnation;

    private void SetTail(VersionedTail tail)
    {
        Tail = tail;
        for (int priority = 0; priority < MessageName.Priorities; priority++)
        {
            _next[priority] = Math.Max(_next[priority], tail.Record.Next[priority]);
        }
    }

    /// <summary>
    /// Reads the group znodes of the loaded messages to find which groups are blocked. If the message that blocks a group is itself ready
    /// but not a retry, it is added to the window at once. It may be in a segment that is skipped (<see cref="SegmentGroupCache"/>),
    /// so the group could otherwise wait forever.
    /// </summary>
    private async Task FindBlockedGroupsAsync(
        QueueReader reader,
        QueueTree tree,
        IReadOnlyList<ReadyMessage> ready,
        CancellationToken cancellationToken
    )
    {
        MessageName[] unknown =
        [
            .. ready
                .Select(message => message.Name)
                .Where(name => name.Group is not null && _groups.HeadOf(name) is null)
                .DistinctBy(name => name.Group),
        ];
        MessageName[] blocking = await reader.ReadBlockersAsync(unknown, cancellationToken);
        foreach (MessageName head in blocking)
        {
            _groups.SetHead(head);
        }

        await ttls.ObserveAsync(tree, blocking, cancellationToken);
        IEnumerable<VersionedDelivery> deliveries = await reader.ReadDeliveriesAsync(blocking, cancellationToken);
        foreach (
            VersionedDelivery back in deliveries.Where(delivery =>
                delivery.Record is { MarkerFolder: QueueFolder.Returned, BlocksGroup: true }
            )
        )
        {
            Add(new ReadyMessage(back.Name, back));
        }

        _hasMetBlockedGroup = blocking.Length > 0;
        _hasSeenGroups = ready.Any(message => message.Name.Group is not null);
    }

    /// <summary>Offers a ready message to dequeues, or holds it back if another message of its group comes first.</summary>
    private void Add(ReadyMessage message)
    {
        if (message.Name.HasExpired(ttls.Now) && !message.BlocksGroup)
        {
            // Its TTL timer is already running. Held back, expired messages could push out the group's live messages after every reload.
            return;
        }

        if (_groups.HeadOf(message.Name) is not { } head)
        {
            OfferAsHead(message);
        }
        else if (
            head != message.Name
            && _ready[head.Priority].TryGetValue(head.Number, out ReadyMessage offered)
            && !offered.BlocksGroup
            && (message.BlocksGroup || message.Name.Precedes(head))
        )
        {
            // The head has not been leased yet, so an earlier message takes its place.
            Withdraw(offered);
            OfferAsHead(message);
            _groups.Hold(offered);
        }
        else if (message.BlocksGroup)
        {
            OfferAsHead(message);
        }
        else if (head != message.Name)
        {
            _groups.Hold(message);
        }
    }

    private void OfferAsHead(ReadyMessage message)
    {
        _groups.SetHead(message.Name);
        Offer(message);
    }

    private void OfferNext(MessageName done)
    {
        if (!_groups.TryAdvance(done, out ReadyMessage? next))
        {
            Reset();
        }
        else if (next is { } head)
        {
            Offer(head);
        }
    }

    private void Withdraw(ReadyMessage offered) => _ready[offered.Name.Priority].Remove(offered.Name.Number);

    private void WithdrawAll()
    {
        foreach (SortedDictionary<long, ReadyMessage> ready in _ready)
        {
            ready.Clear();
        }
    }

    private void Offer(ReadyMessage message) => _ready[message.Name.Priority].TryAdd(message.Name.Number, message);

    private void ApplyUpdates()
    {
        if (inbox.TakeAll() is not { } updates)
        {
            Reset();
            return;
        }

        // Do not count a return that the version from the last reset already includes. That would hide a write by another instance.
        _returnsVersion = unchecked(_returnsVersion + updates.OfType<QueueUpdate.Returned>().Count(update => update.Zxid > _returnsZxid));
        foreach (QueueUpdate update in updates)
        {
            switch (update)
            {
                case QueueUpdate.Enqueued enqueued:
                    Apply(enqueued);
                    break;
                case QueueUpdate.Returned returned:
                    Apply(returned);
                    break;
                case QueueUpdate.Watched watched:
                    Apply(watched);
                    break;
            }
        }
    }

    private void Apply(QueueUpdate.Enqueued update)
    {
        if (Tail?.Tree.Incarnation != update.Incarnation)
        {
            return;
        }

        foreach (MessageName name in update.Ready)
        {
            (int priority, long number, _, _) = name;
            _next[priority] = Math.Max(_next[priority], number + 1);

            // The bound passes only messages that enter the window. A delay may have elapsed before this update is applied, and then no
            // later update would add the message. So a delayed message, and all after it, are left to the next load.
            if (number == _bound[priority] && _ready[priority].Count < MaxReady)
            {
                _bound[priority]++;
                Add(new ReadyMessage(name, null));
            }
        }
    }

    private void Apply(QueueUpdate.Returned update)
    {
        // Skip a write from before the last reset, because the reloaded window already reflects it. Applying it again could bring
        // back a message that has since been deleted, and mark its group as blocked. Normally the attempt to lease that message
        // would fail and reset the window. But Peek drops an expired message without such an attempt, so its group would stay
        // blocked.
        if (Tail?.Tree.Incarnation != update.Incarnation || update.Zxid <= _returnsZxid)
        {
            return;
        }

        foreach (MessageName name in update.Unblocking)
        {
            OfferNext(name);
        }

        // OfferNext may have reset the window.
        if (Tail is null)
        {
            return;
        }

        foreach (ReadyMessage message in update.Ready)
        {
            if (message.IsRetry)
            {
                // If another instance leased the message, the window may still have it as a first delivery.
                if (_ready[message.Name.Priority].TryGetValue(message.Name.Number, out ReadyMessage stale))
                {
                    Withdraw(stale);
                }

                _retries[message.Name.Priority].Add(message.Delivery!);
            }
            else if (message.BlocksGroup || message.Name.Number < _bound[message.Name.Priority])
            {
                Add(message);
            }
        }
    }

    private void Apply(QueueUpdate.Watched update)
    {
        // If the returns znode was written more often than this instance wrote it, another instance may have made messages ready that
        // the window lacks, so reset. This check can miss such a write, because _returnsVersion may include local writes that came after
        // the watcher's read. RefreshAsync requires the numbers to be equal, and catches that case.
        if (!Knows(update.Session, update.Tail) || unchecked(update.ReturnsVersion - _returnsVersion) > 0)
        {
            Reset();
        }
    }

    private void ClearFirstDeliveries()
    {
        WithdrawAll();
        Array.Clear(_bound);
        _groups.Clear();
        _isFromIndex = false;
    }

    private void Reset(StoreSession? session, Stat? returns)
    {
        indexWatcher.OnWindowReset();
        ClearFirstDeliveries();
        _retries.Clear();
        Array.Clear(_next);
        _session = session;
        Tail = null;
        _returnsVersion = returns?.Version ?? 0;
        _returnsZxid = returns?.ModifiedZxid ?? 0;
    }
}

/// <summary>The messages that a <see cref="ReadyWindow"/> must load next: the retries or the first deliveries of a priority.</summary>
/// <param name="IsInRetries">Whether its retries are missing, rather than its first deliveries.</param>
/// <param name="Wanted">How many messages the dequeues want in all.</param>
internal readonly record struct WindowGap(int Priority, bool IsInRetries, int Wanted);
