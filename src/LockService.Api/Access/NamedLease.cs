namespace LockService.Api.Access;

/// <summary>A lease id in a request.</summary>
/// <param name="Field">The parameter or JSON path that contains it.</param>
/// <param name="Id">The lease id.</param>
/// <param name="IsForMessage">Whether the field expects the lease of a queue message.</param>
internal readonly record struct NamedLease(string Field, string Id, bool IsForMessage = false)
{
    /// <summary>Keeps the lease id out of logs.</summary>
    public override string ToString() => Field;
}
