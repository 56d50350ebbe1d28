using System.Collections.ObjectModel;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>Reads the messages of a queue without leasing them. The result is not a snapshot.</summary>
internal sealed class MessageListing(TtlTimers ttls, QueueStore store, DeliveryExpiryTracker expiryTracker, SharedClock sharedClock)
{
    /// <summary>The limit on the bytes of bodies in one page. The first message is always included.</summary>
    private const long MaxResponseBytes = 4 * 1024 * 1024;

    /// <summary>The number of listed names after which a page of one group ends, however few of them belong to the group.</summary>
    private const int MaxScannedNames = 16 * SegmentName.Size;

    /// <summary>The number of segments whose sizes a page reads first. If they are full, the page needs no more.</summary>
    private const int FirstMeasuredSegments = 32;

    /// <inheritdoc cref="MessageAdminRecipe.ListAsync"/>
    internal Task<Page<ListedMessage>?> ReadAsync(
        string name,
        MessageState? state,
        string? groupId,
        string after,
        int limit,
        CancellationToken cancellationToken
    ) =>
        store.Znodes.InSessionAsync(
            async (session, token) =>
            {
                if (await store.FindAsync(session, name, Freshness.Latest, token) is not var (tree, _))
                {
                    return null;
                }

                QueueReader reader = store.ReaderOf(session, tree);
                string? group = groupId is null ? null : MessageName.GroupOf(groupId);
                MessageName? last = DeliveryId.MessageOf(tree.Incarnation, after);
                (List<ListedMessage> found, string? next) = await ReadPageAsync(reader, tree, state, group, last, limit, token);
                if (group is not null)
                {
                    found = await WithBlockerAsync(reader, tree, found, token);
                }

                return new Page<ListedMessage>(found, next);
            },
            cancellationToken
        );

    /// <summary>Reads one message. The result reflects every change that was acknowledged before the call.</summary>
    /// <returns>Null if the message or the queue does not exist.</returns>
    internal Task<ListedMessage?> FindAsync(string name, string messageId, CancellationToken cancellationToken) =>
        store.Znodes.InSessionAsync(
            async (session, token) =>
            {
                if (await store.FindAsync(session, name, Freshness.Latest, token) is not (QueueTree tree, _))
                {
                    return null;
                }

                if (DeliveryId.MessageOf(tree.Incarnation, messageId) is not { } message)
                {
                    return null;
                }

                QueueReader reader = store.ReaderOf(session, tree);
                List<ListedMessage> found = await ReadAsync(reader, tree, [message], state: null, skipsUnreadable: false, token);
                return (await WithBlockerAsync(reader, tree, found, token)).SingleOrDefault();
            },
            cancellationToken
        );

    /// <summary>Dequeues up to <paramref name="count"/> items, until their sizes reach <paramref name="enough"/>. Takes at least one.</summary>
    private static List<T> Take<T>(Queue<T> items, int count, Func<T, long> sizeOf, long enough)
    {
        List<T> taken = [];
        long size = 0;
        while (taken.Count < count && (taken.Count == 0 || size < enough) && items.TryDequeue(out T? item))
        {
            taken.Add(item);
            size += sizeOf(item);
        }

        return taken;
    }

    /// <summary>A name that no message of the segment comes after. It serves as the cursor of a page that ends with the segment.</summary>
    private static MessageName EndOf(SegmentName segment) => new(segment.Priority, segment.End - 1, 0);

    /// <summary>Sets <see cref="ListedMessage.BlockedBy"/> in messages of one group.</summary>
    private static async Task<List<ListedMessage>> WithBlockerAsync(
        QueueReader reader,
        QueueTree tree,
        List<ListedMessage> messages,
        CancellationToken cancellationToken
    )
    {
        if (messages.Find(IsWaiting) is not { GroupId: not null } first)
        {
            return messages;
        }

        MessageName name = DeliveryId.MessageOf(tree.Incarnation, first.MessageId)!.Value;
        if (await reader.ReadBlockersAsync([name], cancellationToken) is not [MessageName blocker])
        {
            return messages;
        }

        NodeData?[] marker = await reader.Session.GetDataAsync(
            [tree.Node(QueueFolder.Dead, blocker)],
            Freshness.Session,
            cancellationToken
        );
        string? deadLetter = marker[0] is null ? null : DeliveryId.MessageId(tree.Incarnation, blocker);
        return messages.ConvertAll(message => IsWaiting(message) ? message with { BlockedBy = deadLetter } : message);

        static bool IsWaiting(ListedMessage message) => message.State is MessageState.Ready or MessageState.Delayed;
    }

    private async Task<(List<ListedMessage> Found, string? Next)> ReadPageAsync(
        QueueReader reader,
        QueueTree tree,
        MessageState? state,
        string? group,
        MessageName? last,
        int limit,
        CancellationToken cancellationToken
    )
    {
        QueueFolder[] folders = state is null ? [QueueFolder.Messages] : SegmentContent.FoldersOf(state.Value);
        SegmentName[] all = await reader.ListAsync(QueueFolder.Messages, cancellationToken);

        // Three stages, each filled from the one before it when it runs empty: segments, segments with their sizes, and names.
        var unmeasured = new Queue<SegmentName>(all.Where(segment => last?.Precedes(EndOf(segment)) != false));
        var segments = new Queue<SegmentName>();
        var names = new Queue<MessageName>();
        var sizes = new SegmentSizes(ReadOnlyDictionary<(QueueFolder, SegmentName), int>.Empty);
        var found = new List<ListedMessage>();
        List<SegmentName> listed = [];
        int measured = 0;
        long scanned = 0;
        long bytes = 0;
        while (names.Count > 0 || segments.Count > 0 || unmeasured.Count > 0)
        {
            // Read one more than the limit to find out whether there is a next page.
            int missing = limit + 1 - found.Count;
            if (names.Count == 0)
            {
                if (group is not null && scanned >= MaxScannedNames)
                {
                    return (found, DeliveryId.MessageId(tree.Incarnation, EndOf(listed[^1])));
                }

                if (segments.Count == 0)
                {
                    // Reading the sizes of all later segments would make the pages of a long queue quadratic together.
                    SegmentName[] next = [.. Take(unmeasured, Math.Max(FirstMeasuredSegments, 4 * measured), _ => 0, long.MaxValue)];
                    measured += next.Length;
                    sizes = await reader.ReadSizesAsync(next, cancellationToken, folders);
                    segments = new(next.Where(segment => CountMessages(segment) > 0));
                    continue;
                }

                // The sizes do not show where a group's messages are, so each step lists as much as all steps before it.
                listed = group is null
                    ? Take(segments, missing, CountMessages, missing)
                    : Take(segments, segments.Count, CountNames, Math.Min(Math.Max(scanned, SegmentName.Size), MaxScannedNames - scanned));
                scanned += listed.Sum(CountNames);
                SegmentContent[] contents = await reader.ReadAsync(listed, folders, sizes.Of, cancellationToken);
                long now = await ttls.ObserveAsync(tree, contents.SelectMany(content => NamesIn(content, now: 0)), cancellationToken);
                names = new(contents.SelectMany(content => NamesIn(content, now)).Where(IsWanted));
            }

            MessageName[] chunk = [.. Take(names, missing, message => message.Kilobytes * 1024L, MaxResponseBytes + 1 - bytes)];
            foreach (ListedMessage message in await ReadAsync(reader, tree, chunk, state, skipsUnreadable: true, cancellationToken))
            {
                bytes += message.Body.Length + message.Deliveries.Sum(delivery => delivery.Reason?.Length ?? 0);
                if (found.Count == limit || (bytes > MaxResponseBytes && found.Count > 0))
                {
                    return (found, found[^1].MessageId);
                }

                found.Add(message);
            }
        }

        return (found, null);

        // An expired message is shown while it is leased. Without a state, only its record shows that.
        IEnumerable<MessageName> NamesIn(SegmentContent content, long now) =>
            state is { } only ? content.Live(only, now) : content.On(QueueFolder.Messages).OrderBy(name => name.Number);

        long CountMessages(SegmentName segment) => state is { } only ? sizes.Of(only, segment) : sizes.Of(QueueFolder.Messages, segment);

        long CountNames(SegmentName segment) => folders.Sum(folder => sizes.Of(folder, segment));

        bool IsWanted(MessageName message) => last?.Precedes(message) != false && (group is null || message.Group == group);
    }

    /// <summary>Reads messages. Omits deleted messages, and expired messages unless a consumer still has them leased.</summary>
    private async Task<List<ListedMessage>> ReadAsync(
        QueueReader reader,
        QueueTree tree,
        MessageName[] names,
        MessageState? state,
        bool skipsUnreadable,
        CancellationToken cancellationToken
    )
    {
        Task<NodeData?[]> bodies = reader.ReadBodiesAsync(names, cancellationToken);
        Task<NodeData?[]> deliveries = reader.ReadRecordsAsync(names, cancellationToken);
        await Task.WhenAll(bodies, deliveries);
        NodeData?[] found = await bodies;
        NodeData?[] seen = await deliveries;
        long now = await ttls.ObserveAsync(tree, names, cancellationToken);
        var messages = new List<ListedMessage>();
        for (int i = 0; i < names.Length; i++)
        {
            // An unreadable record fails a request for its message, but not a list.
            bool isSkipped = skipsUnreadable && seen[i] is { } record && DeliveryRecord.Parse(record.Data) is null;
            if (found[i] is { } message && !isSkipped)
            {
                VersionedDelivery? delivery = VersionedDelivery.From(names[i], seen[i]);
                if (names[i].HasExpired(now) && delivery?.Record.State != DeliveryState.Leased)
                {
                    continue;
                }

                // The version would describe a state that the page does not show, if the message has changed since it was listed.
                if (state is { } listed && listed != DeliveryRecord.StateOf(delivery?.Record))
                {
                    continue;
                }

                if (delivery is { Record.State: DeliveryState.Delayed })
                {
                    await sharedClock.EnsureSynchronizedAsync(cancellationToken);
                }

                messages.Add(Show(tree, names[i], MessageContent.Of(names[i], message), delivery));
            }
        }

        return messages;
    }

    private ListedMessage Show(QueueTree tree, MessageName name, MessageContent content, VersionedDelivery? delivery)
    {
        DeliveryRecord? record = delivery?.Record;
        PastDelivery? current = record is { State: DeliveryState.Leased } ? record.Deliveries?.LastOrDefault() : null;
        return new(
            DeliveryId.MessageId(tree.Incarnation, name),
            DeliveryRecord.StateOf(record),
            content.Body,
            name.Priority,
            record?.DeliveryCount ?? 0,
            DateTimeOffset.FromUnixTimeMilliseconds(content.EnqueuedAtMs)
        )
        {
            Version = VersionedDelivery.VersionOf(delivery),
            GroupId = content.GroupId,
            BlocksGroup = record is { State: DeliveryState.Dead, BlocksGroup: true },
            AvailableAt = record is { State: DeliveryState.Delayed }
                ? DateTimeOffset.FromUnixTimeMilliseconds(sharedClock.WallMs + Math.Max(0, record.DueAt - sharedClock.Now))
                : null,
            Owner = current?.Owner,
            HeldFor = current is null ? null : TimeSpan.FromMilliseconds(Math.Max(0, sharedClock.WallMs - current.AtMs)),
            Remaining = record is { State: DeliveryState.Leased } ? expiryTracker.TrackForDisplay(tree.Delivery(name), delivery!) : null,
            ExpiresIn = name.ExpiresAt == 0 ? null : TimeSpan.FromMilliseconds(Math.Max(0, name.ExpiresAt - sharedClock.Now)),
            IsRevoked = record is { IsRevoked: true },
            Deliveries = record?.Deliveries ?? [],
        };
    }
}
