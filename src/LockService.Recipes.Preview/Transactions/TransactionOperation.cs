using System.Text.Json.Serialization;
using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Queues;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>One operation of a transaction. It has the same semantics as the corresponding standalone call.</summary>
public closed record TransactionOperation
{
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

/// <summary>The outcome of a transaction, as stored in its idempotency record.</summary>
internal sealed record StoredTransaction(bool Succeeded, IReadOnlyList<OperationResult> Results);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(StoredTransaction))]
internal sealed partial class StoredTransactionJson : JsonSerializerContext;
