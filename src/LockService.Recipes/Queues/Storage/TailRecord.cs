using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Store;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The data of a queue's tail znode: the next message numbers and the settings. Every enqueue writes it with a version check.
/// </summary>
internal sealed record TailRecord : StoredRecord
{
    internal static readonly string UnreadableError = UnreadableDataException.UnreadableData("queues");

    /// <summary>For each priority the number of its next message.</summary>
    [JsonRequired]
    public IReadOnlyList<long> Next { get; init; } = new long[MessageName.Priorities];

    /// <summary>The queue's settings.</summary>
    [JsonRequired]
    public QueueSettings Settings { get; init; } = QueueSettings.OfNewQueue;

    /// <summary>The version of <see cref="QueueTree.DeliveryRulesVersion"/>. It is odd while the queue is paused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("pauseVersion")]
    public int DeliveryRulesVersion { get; init; }

    /// <summary>How many writes have enqueued a message with a priority above 0: see <see cref="QueueTree.PriorityVersion"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int PriorityVersion { get; init; }

    /// <summary>Whether a message with a TTL was ever enqueued. If not, a full queue need not be searched for expired messages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasTtl { get; init; }

    /// <summary>Whether deliveries are paused.</summary>
    internal bool IsPaused => DeliveryRulesVersion % 2 == 1;

    /// <summary>How many messages were ever enqueued.</summary>
    internal long Enqueued => Next.Sum();

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, TailRecordJson.Default.TailRecord);

    /// <summary>Returns null if the data is not a tail.</summary>
    internal static TailRecord? TryParse(ReadOnlyMemory<byte> data) =>
        StoredJson.Parse(data, TailRecordJson.Default.TailRecord) is { Next.Count: MessageName.Priorities } tail ? tail : null;

    /// <exception cref="UnreadableDataException">The data is not a tail.</exception>
    internal static TailRecord Parse(ReadOnlyMemory<byte> data) => TryParse(data) ?? throw new UnreadableDataException(UnreadableError);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TailRecord))]
internal sealed partial class TailRecordJson : JsonSerializerContext;
