using System.Text.Json.Serialization;

namespace LockService.Recipes;

/// <summary>Something that must hold for a transaction to do what it is to do then.</summary>
public abstract record TransactionCondition
{
    private TransactionCondition() { }

    /// <summary>The lease is still held.</summary>
    /// <param name="LeaseId">The lease; not one on a message.</param>
    public sealed record Lease(string LeaseId) : TransactionCondition;

    /// <summary>The counter exists, and has a value within a range.</summary>
    /// <param name="Name">The counter.</param>
    /// <param name="AtLeast">The smallest value.</param>
    /// <param name="AtMost">The largest value.</param>
    public sealed record Counter(string Name, long AtLeast, long AtMost) : TransactionCondition;

    /// <summary>The configuration key is in a state.</summary>
    /// <param name="Key">The key.</param>
    /// <param name="Tag">Its entity tag; null if it must not exist.</param>
    public sealed record Config(string Key, long? Tag) : TransactionCondition;

    /// <summary>The leader of a term leads.</summary>
    /// <param name="Name">The election.</param>
    /// <param name="Term">The term.</param>
    public sealed record Election(string Name, long Term) : TransactionCondition;
}

/// <summary>One of the things that a transaction does. Each means what it means alone.</summary>
public abstract record TransactionOperation
{
    private TransactionOperation() { }

    /// <summary>About how many bytes it writes.</summary>
    internal virtual long Bytes => 0;

    /// <summary>See <see cref="Counters.IncrementAsync"/>.</summary>
    public sealed record Increment(string Name, IncrementOptions Options) : TransactionOperation;

    /// <summary>See <see cref="Counters.SetAsync"/>.</summary>
    public sealed record SetCounter(string Name, long Value) : TransactionOperation;

    /// <summary>See <see cref="Queues.EnqueueAsync"/>.</summary>
    public sealed record Enqueue(string Queue, IReadOnlyList<NewMessage> Messages) : TransactionOperation
    {
        internal override long Bytes => Messages.Sum(message => (long)message.Body.Length);
    }

    /// <summary>See <see cref="Queues.AckAsync"/>; refused if one of the leases has ended.</summary>
    public sealed record Ack(string Queue, IReadOnlyList<string> LeaseIds) : TransactionOperation;

    /// <summary>See <see cref="Configuration.PutAsync"/>.</summary>
    public sealed record PutConfig(string Key, NewConfig Value) : TransactionOperation
    {
        internal override long Bytes => Value.Pieces?.Forms.Length ?? Value.Body.Length;
    }

    /// <summary>See <see cref="Configuration.RemoveAsync"/>.</summary>
    public sealed record DeleteConfig(string Key) : TransactionOperation;

    /// <summary>Ends a lease, whatever it is on; not one on a message.</summary>
    public sealed record Release(string LeaseId) : TransactionOperation;

    /// <summary>See <see cref="Fences.PassAsync"/>.</summary>
    public sealed record Pass(string Resource, long FencingToken) : TransactionOperation;

    /// <summary>Reads a state as it is at that place in the transaction. Locks can be read only among nothing but reads.</summary>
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

/// <summary>The answer to a transaction: <see cref="Done"/> or <see cref="Refused"/>.</summary>
public abstract record TransactionAnswer
{
    private TransactionAnswer() { }

    /// <summary>All operations were done.</summary>
    /// <param name="Succeeded">Whether the conditions held.</param>
    /// <param name="Results">What each operation tells.</param>
    public sealed record Done(bool Succeeded, IReadOnlyList<OperationResult> Results) : TransactionAnswer;

    /// <summary>One operation was refused, and so nothing was done.</summary>
    /// <param name="Index">Which.</param>
    /// <param name="Operation">The operation.</param>
    /// <param name="Result">Why.</param>
    public sealed record Refused(int Index, TransactionOperation Operation, OperationResult Result) : TransactionAnswer;
}

/// <summary>Why an operation was refused.</summary>
public enum OperationRefusal
{
    /// <summary>It was not.</summary>
    None,

    /// <summary>A counter would leave its range; <see cref="OperationResult.Value"/> is the present value.</summary>
    OutOfRange,

    /// <summary>A lease has ended.</summary>
    LeaseLost,

    /// <summary>A queue has no room.</summary>
    QueueFull,

    /// <summary>A higher token has passed; <see cref="OperationResult.Value"/> is the highest.</summary>
    StaleToken,

    /// <summary>There is nothing to remove.</summary>
    NotFound,

    /// <summary>What was read is too large to be recorded with the request.</summary>
    TooLarge,
}

/// <summary>What one operation of a transaction tells. Members that it has nothing to do with are null.</summary>
public sealed record OperationResult
{
    /// <summary>Why it was refused.</summary>
    public OperationRefusal Refusal { get; init; }

    /// <summary>The value of a counter, or the highest token of a fence.</summary>
    public long? Value { get; init; }

    /// <summary>The value of a counter before an increment.</summary>
    public long? Previous { get; init; }

    /// <summary>The messages that were put into a queue.</summary>
    public IReadOnlyList<string>? MessageIds { get; init; }

    /// <summary>A configuration key; null if there is none.</summary>
    public ConfigState? Config { get; init; }

    /// <summary>Its body, if it was read.</summary>
    public ReadOnlyMemory<byte>? Body { get; init; }

    /// <summary>A lock.</summary>
    [JsonIgnore]
    public LockState? Lock { get; init; }

    /// <summary>The version of a counter.</summary>
    public long Version { get; init; }

    /// <summary>When a counter was changed last; for people to read.</summary>
    public DateTimeOffset ModifiedAt { get; init; }

    /// <summary>Whether it has changed while it was read.</summary>
    [JsonIgnore]
    internal bool IsOutdated { get; init; }

    /// <summary>The ids of messages, which are known only when the transaction is made.</summary>
    [JsonIgnore]
    internal Func<IReadOnlyList<string>>? Ids { get; init; }

    internal OperationResult Settled() => Ids is null ? this : this with { MessageIds = Ids(), Ids = null };

    /// <summary>The same with the transaction's number and time, wherever the transaction made the state.</summary>
    internal OperationResult At(long zxid, long atMs) =>
        this with
        {
            Version = Version == 0 ? zxid : Version,
            ModifiedAt = Version == 0 ? DateTimeOffset.FromUnixTimeMilliseconds(atMs) : ModifiedAt,
            Config = Config is { Tag: 0 } ? Config with { Tag = zxid } : Config,
        };
}

/// <summary>What is recorded of a transaction under a key.</summary>
internal sealed record StoredTransaction(bool Succeeded, IReadOnlyList<OperationResult> Results);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(StoredTransaction))]
internal sealed partial class StoredTransactionJson : JsonSerializerContext;
