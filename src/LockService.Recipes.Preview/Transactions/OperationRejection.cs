namespace LockService.Recipes.Preview.Transactions;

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
