namespace LockService.ZooKeeper;

/// <summary>The result of a transaction, which is either committed or rejected as a whole.</summary>
public sealed class TransactionResult
{
    internal TransactionResult(IReadOnlyList<TransactionPartResult> parts, ErrorCode error, int failedIndex)
    {
        Parts = parts;
        Error = error;
        FailedIndex = failedIndex;
    }

    /// <summary>True if all operations took effect; false if none did.</summary>
    public bool Committed => Error == ErrorCode.Ok;

    /// <summary>The operations' results, in order. Empty if the transaction was rejected.</summary>
    public IReadOnlyList<TransactionPartResult> Parts { get; }

    /// <summary>The error of the operation that failed; <see cref="ErrorCode.Ok"/> if committed.</summary>
    public ErrorCode Error { get; }

    /// <summary>The index of the operation that failed; -1 if committed.</summary>
    public int FailedIndex { get; }
}
