using System.Text.Json.Serialization;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Queues;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>A condition that selects which branch of a transaction runs.</summary>
public abstract record TransactionCondition
{
    private TransactionCondition() { }

    /// <summary>The lease is still held.</summary>
    /// <param name="LeaseId">The lease id. Message leases are not supported.</param>
    public sealed record Lease(string LeaseId) : TransactionCondition;

    /// <summary>The counter exists, and has a value within a range.</summary>
    /// <param name="Name">The counter.</param>
    /// <param name="AtLeast">The smallest value.</param>
    /// <param name="AtMost">The largest value.</param>
    public sealed record Counter(string Name, long AtLeast, long AtMost) : TransactionCondition;

    /// <summary>The configuration key has a given entity tag, or does not exist.</summary>
    /// <param name="Key">The key.</param>
    /// <param name="Tag">Its entity tag; null if it must not exist.</param>
    public sealed record Config(string Key, long? Tag) : TransactionCondition;

    /// <summary>
    /// The election's current leader has the given term, which means that leadership has not changed since that term began.
    /// </summary>
    /// <param name="Name">The election.</param>
    /// <param name="Term">The term.</param>
    public sealed record Election(string Name, long Term) : TransactionCondition;
}

/// <summary>One operation of a transaction. It has the same semantics as the corresponding standalone call.</summary>
public abstract record TransactionOperation
{
    private TransactionOperation() { }

    /// <summary>The approximate number of bytes that the operation writes.</summary>
    internal virtual long Bytes => 0;

    /// <summary>Whether the operation records a time on the shared clock.</summary>
    internal bool NeedsSharedClock => this is Enqueue or Increment { Options.Ttl: not null } or SetCounter { Ttl: not null };

    /// <summary>See <see cref="CounterRecipe.IncrementAsync"/>.</summary>
    public sealed record Increment(string Name, IncrementOptions Options) : TransactionOperation;

    /// <summary>See <see cref="CounterRecipe.SetAsync"/>.</summary>
    public sealed record SetCounter(string Name, long Value, TimeSpan? Ttl = null) : TransactionOperation;

    /// <summary>See <see cref="QueueRecipe.EnqueueAsync"/>.</summary>
    public sealed record Enqueue(string Queue, IReadOnlyList<NewMessage> Messages) : TransactionOperation
    {
        internal override long Bytes => Messages.Sum(message => (long)message.Body.Length);
    }

    /// <summary>See <see cref="QueueRecipe.AckAsync"/>. Rejected if any of the leases has ended.</summary>
    public sealed record Ack(string Queue, IReadOnlyList<string> LeaseIds) : TransactionOperation;

    /// <summary>See <see cref="ConfigurationRecipe.PutAsync"/>.</summary>
    public sealed record PutConfig(string Key, NewConfig Value) : TransactionOperation
    {
        internal override long Bytes => Value.Body.Length;
    }

    /// <summary>See <see cref="ConfigurationRecipe.RemoveAsync"/>.</summary>
    public sealed record DeleteConfig(string Key) : TransactionOperation;

    /// <summary>Releases a lease of any kind except a message lease.</summary>
    public sealed record Release(string LeaseId) : TransactionOperation;

    /// <summary>Reads a resource, including the effects of earlier operations. Locks can be read only in a read-only transaction.</summary>
    public sealed record Read(ReadKind Kind, string Name) : TransactionOperation;
}

/// <summary>What a transaction can read.</summary>
public enum ReadKind
{
    /// <summary>A counter.</summary>
    Counter,

    /// <summary>A configuration key.</summary>
    Config,

    /// <summary>A lock.</summary>
    Lock,
}

/// <summary>The result of a transaction: <see cref="Done"/> or <see cref="Rejected"/>.</summary>
public abstract record TransactionAnswer
{
    private TransactionAnswer() { }

    /// <summary>All operations of the selected branch were applied.</summary>
    /// <param name="Succeeded">Whether the conditions held.</param>
    /// <param name="Results">One result per operation, in order.</param>
    public sealed record Done(bool Succeeded, IReadOnlyList<OperationResult> Results) : TransactionAnswer;

    /// <summary>One operation was rejected, so none was applied.</summary>
    /// <param name="Index">The index of the operation in its branch.</param>
    /// <param name="Operation">The operation.</param>
    /// <param name="Result">The result that contains the reason.</param>
    public sealed record Rejected(int Index, TransactionOperation Operation, OperationResult Result) : TransactionAnswer;
}

/// <summary>Why an operation was rejected.</summary>
public enum OperationRejection
{
    /// <summary>The operation was not rejected.</summary>
    None,

    /// <summary>A counter would leave its range; <see cref="OperationResult.Value"/> is the present value.</summary>
    OutOfRange,

    /// <summary>A lease has ended.</summary>
    LeaseLost,

    /// <summary>The queue is full.</summary>
    QueueFull,

    /// <summary>There is nothing to remove.</summary>
    NotFound,

    /// <summary>The transaction's data is too large to be stored in an idempotency record.</summary>
    TooLarge,
}

/// <summary>The result of one operation. Properties that do not apply to the operation are null.</summary>
public sealed record OperationResult
{
    /// <summary>Why the operation was rejected, if it was.</summary>
    public OperationRejection Rejection { get; init; }

    /// <summary>The value of a counter.</summary>
    public long? Value { get; init; }

    /// <summary>The value of a counter before an increment.</summary>
    public long? Previous { get; init; }

    /// <summary>The time until a counter expires.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>The result for each message of an enqueue.</summary>
    public IReadOnlyList<EnqueueResult>? Enqueued { get; init; }

    /// <summary>The state of the configuration key that was read or written; null if the key does not exist.</summary>
    public ConfigState? Config { get; init; }

    /// <summary>The body of the configuration key, if it was read.</summary>
    public ReadOnlyMemory<byte>? Body { get; init; }

    /// <summary>The state of the lock that was read.</summary>
    [JsonIgnore]
    public LeaseResourceState? Lock { get; init; }

    /// <summary>The version of a counter.</summary>
    public long Version { get; init; }

    /// <summary>The time of a counter's last change. Informational only.</summary>
    public DateTimeOffset ModifiedAt { get; init; }

    /// <summary>
    /// Whether this result took several reads and the resource changed between them, so that the transaction must read again. For example,
    /// a configuration key was read, but its body was deleted before it could be fetched.
    /// </summary>
    [JsonIgnore]
    internal bool IsOutdated { get; init; }

    /// <summary>
    /// Fills in the transaction's zxid and commit time. A resource that the transaction itself changed gets that zxid as its version or
    /// tag, but the zxid is unknown until the commit, so the result holds 0 until then.
    /// </summary>
    internal OperationResult At(long zxid, long atMs) =>
        this with
        {
            Version = Version == 0 ? zxid : Version,
            ModifiedAt = Version == 0 ? DateTimeOffset.FromUnixTimeMilliseconds(atMs) : ModifiedAt,
            Config = Config is { Tag: 0 } ? Config with { Tag = zxid } : Config,
        };
}

/// <summary>The outcome of a transaction, as stored in its idempotency record.</summary>
internal sealed record StoredTransaction(bool Succeeded, IReadOnlyList<OperationResult> Results);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(StoredTransaction))]
internal sealed partial class StoredTransactionJson : JsonSerializerContext;
