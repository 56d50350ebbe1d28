using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Background;

namespace LockService.Recipes.Queues.Reading;

/// <summary>
/// The bodies that this instance has just enqueued, so that its own consumers need not read them from ZooKeeper. All queues share one
/// limit, and a body that no dequeue takes is dropped after a few seconds. Thread-safe.
/// </summary>
internal sealed class MessageBodyCache : IAsyncDisposable
{
    /// <summary>A full cache takes no new bodies, because the older ones are delivered first.</summary>
    internal const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>About the memory of an entry without its body.</summary>
    private const int EntryBytes = 512;

    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Incarnation, MessageName Name), MessageContent> _contents = [];
    private readonly Queue<(long ExpiresAt, string Incarnation, MessageName Name)> _byAge = new();
    private readonly TimeProvider _clock;
    private readonly Alarm _alarm;

    public MessageBodyCache(BackgroundWork background)
    {
        _clock = background.Clock;
        _alarm = new Alarm(background, "dropping cached messages", s_maxAge / 2, DropExpired);
    }

    /// <summary>About the memory in use.</summary>
    internal int Bytes { get; private set; }

    /// <summary>Adds the messages of one write, as far as they fit. Delayed messages are left out.</summary>
    internal void Add(string incarnation, IReadOnlyList<EnqueuedMessage> messages, long committedAtMs)
    {
        long expiresAt = Deadline.After(s_maxAge, _clock).Timestamp;
        lock (_gate)
        {
            foreach (EnqueuedMessage message in messages)
            {
                bool isWanted = message.Delay == TimeSpan.Zero && Bytes + SizeOf(message.Content) <= MaxBytes;
                if (isWanted && _contents.TryAdd((incarnation, message.Name), message.Content with { EnqueuedAtMs = committedAtMs }))
                {
                    Bytes += SizeOf(message.Content);
                    _byAge.Enqueue((expiresAt, incarnation, message.Name));
                }
            }
        }

        _alarm.SetFor(expiresAt);
    }

    /// <summary>Removes and returns a message's content; null if it is not cached.</summary>
    internal MessageContent? Take(string incarnation, MessageName name)
    {
        lock (_gate)
        {
            if (_contents.Remove((incarnation, name), out MessageContent? content))
            {
                Bytes -= SizeOf(content);
            }

            return content;
        }
    }

    public ValueTask DisposeAsync() => _alarm.DisposeAsync();

    private static int SizeOf(MessageContent content) => content.Body.Length + EntryBytes;

    /// <returns>When the next body expires; null if the cache is empty.</returns>
    private long? DropExpired(long now)
    {
        lock (_gate)
        {
            while (_byAge.TryPeek(out (long ExpiresAt, string Incarnation, MessageName Name) oldest))
            {
                if (oldest.ExpiresAt > now)
                {
                    return oldest.ExpiresAt;
                }

                _byAge.Dequeue();
                Take(oldest.Incarnation, oldest.Name);
            }

            return null;
        }
    }
}
