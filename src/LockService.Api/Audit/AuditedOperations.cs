namespace LockService.Api.Audit;

/// <summary>A feature of a request that consists of several operations. Each is audited as if it were a request of its own.</summary>
/// <param name="Items">The writes that were or may have been applied. If the request was rejected, the write that failed.</param>
internal sealed record AuditedOperations(IReadOnlyList<AuditedOperation> Items)
{
    /// <summary>Joins the client's comments on these resources; null if there are none.</summary>
    internal string? CommentsOn(AuditedNames names)
    {
        IEnumerable<AuditedOperation> named = Items.Where(item => item.Kind == names.Kind && names.Names.Contains(item.Name));
        string comments = string.Join("; ", named.Select(item => item.Comment).OfType<string>().Distinct());
        return comments.Length > 0 ? comments : null;
    }
}
