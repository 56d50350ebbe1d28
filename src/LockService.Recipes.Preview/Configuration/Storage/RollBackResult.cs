namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>The result of a rollback.</summary>
public closed record RollBackResult
{
    /// <summary>The version was restored.</summary>
    /// <param name="State">The new state of the key.</param>
    public sealed record Done(ConfigState State) : RollBackResult;

    /// <summary>There is no such key or version.</summary>
    public sealed record NotFound : RollBackResult;

    /// <summary>The condition did not hold, and nothing was changed.</summary>
    public sealed record ConditionFailed : RollBackResult;
}
