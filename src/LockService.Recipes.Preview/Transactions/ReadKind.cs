namespace LockService.Recipes.Preview.Transactions;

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
