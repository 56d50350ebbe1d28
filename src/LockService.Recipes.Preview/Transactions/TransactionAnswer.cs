namespace LockService.Recipes.Preview.Transactions;

/// <summary>The result of a transaction: <see cref="Done"/> or <see cref="Rejected"/>.</summary>
public closed record TransactionAnswer
{
    /// <summary>All operations of the selected branch were applied.</summary>
    /// <param name="Succeeded">Whether the conditions held.</param>
    /// <param name="Results">One result per operation, in order.</param>
    public sealed record Done(bool Succeeded, IReadOnlyList<OperationResult> Results) : TransactionAnswer;

    /// <summary>One operation was rejected, so none was applied.</summary>
    /// <param name="Index">The index of the operation in its branch.</param>
    /// <param name="Result">The result that contains the reason.</param>
    public sealed record Rejected(int Index, TransactionOperation Operation, OperationResult Result) : TransactionAnswer;
}
