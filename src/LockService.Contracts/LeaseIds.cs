namespace LockService.Contracts;

/// <summary>Limits on lease ids.</summary>
public static class LeaseIds
{
    /// <summary>The maximum length of a lease id.</summary>
    public const int MaxLength = 512;
}
