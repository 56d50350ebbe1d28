namespace LockService.Contracts;

/// <summary>A request in which the client gives itself a name.</summary>
public interface IOwnedRequest
{
    /// <summary>The owner, candidate or member; null if the request names none.</summary>
    string? Owner { get; }
}
