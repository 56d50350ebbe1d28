using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Idempotency;

/// <summary>
/// The node that says that a keyed request was carried out, and with what outcome. It is created in the same transaction as the effect:
/// while it exists, no other transaction with its creation in it can have an effect.
/// </summary>
/// <remarks>Data: 32 bytes of the request's fingerprint, then the outcome as compact JSON. It is never changed.</remarks>
internal sealed class OutcomeRecord(string parent, KeyedRequest request) : UnitPart
{
    /// <summary>Bytes of its data.</summary>
    internal int Bytes { get; private set; }

    internal string ShardPath { get; } = $"{parent}/{request.Shard}";

    internal string Path { get; } = $"{parent}/{request.Shard}/{request.Digest}";

    /// <summary>Identifies the record in all of them.</summary>
    internal string Name => request.Shard + request.Digest;

    /// <summary>
    /// Whether the record could not be created because another request under the same key was carried out, or because its parent is missing; not so
    /// if the service may not create it, which no other attempt would change.
    /// </summary>
    internal bool Collided => Refusal is ErrorCode.NodeExists or ErrorCode.NoNode;

    /// <summary>Adds the creation of the record to the unit that has the effect.</summary>
    internal void AddTo(AtomicWrite unit, ReadOnlySpan<byte> outcome)
    {
        byte[] data = [.. request.Fingerprint, .. outcome];
        Bytes = data.Length;
        unit.Add(this, new UnitOperation.Create(Path, data, CreateMode.Persistent));
    }

    /// <summary>How whoever has the effect for the caller writes the record: where, and how its data begins.</summary>
    internal RecordMark Mark => new($"{request.Shard}/{request.Digest}", Convert.ToBase64String(request.Fingerprint));

    /// <summary>It was written by whoever had the effect.</summary>
    internal void Made(long zxid) => Settle(new CommitResult(ErrorCode.Ok, -1, zxid));

    /// <summary>Takes the outcome out of the node's data.</summary>
    /// <exception cref="IdempotencyMismatchException">It is that of another request.</exception>
    internal StoredOutcome OutcomeIn(NodeData node)
    {
        int length = request.Fingerprint.Length;
        return node.Data.Length >= length && node.Data.Span[..length].SequenceEqual(request.Fingerprint)
            ? new StoredOutcome(node.Data[length..], node.Stat)
            : throw new IdempotencyMismatchException();
    }
}

/// <summary>The record of a request, as another caller writes it in the transaction that has the effect.</summary>
/// <param name="Name">Its shard, a slash and its name.</param>
/// <param name="Fingerprint">How its data begins, as base64.</param>
internal sealed record RecordMark(string Name, string Fingerprint)
{
    /// <summary>Adds the creation of the record to a unit.</summary>
    internal void AddTo(AtomicWrite unit, string root, ReadOnlySpan<byte> outcome) =>
        unit.Create(
            $"{IdempotentRequests.PathOf(root)}/{Name}",
            (byte[])[.. Convert.FromBase64String(Fingerprint), .. outcome],
            CreateMode.Persistent
        );

    /// <summary>Adds the condition that there is no record.</summary>
    internal void AddProof(AtomicWrite unit, string root)
    {
        string path = $"{IdempotentRequests.PathOf(root)}/{Name}";
        unit.Create(path, default, CreateMode.Persistent).Delete(path, -1);
    }
}

/// <summary>The outcome of a request that was carried out.</summary>
/// <param name="Json">As it was recorded.</param>
/// <param name="Stat">The record's: its creation is the transaction that had the effect.</param>
internal sealed record StoredOutcome(ReadOnlyMemory<byte> Json, Stat Stat);
