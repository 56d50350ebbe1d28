namespace LockService.ZooKeeper;

/// <summary>One entry of an access control list.</summary>
/// <param name="Permissions">The permissions granted.</param>
/// <param name="Scheme">The authentication scheme: <c>world</c>, <c>digest</c>, <c>ip</c>, <c>sasl</c>, <c>x509</c>, <c>auth</c>.</param>
/// <param name="Id">The identity that receives the permissions, in the scheme's format, such as <c>anyone</c> for <c>world</c>.</param>
public sealed record Acl(Permissions Permissions, string Scheme, string Id)
{
    /// <summary>Grants all permissions to every client. This is the default ACL for new znodes.</summary>
    public static IReadOnlyList<Acl> Open { get; } = [new Acl(Permissions.All, "world", "anyone")];

    /// <summary>
    /// Returns a validated copy of the list, or <see cref="Open"/> for null. A request is encoded later, on the thread that writes to the
    /// connection. Without the copy, a null entry or a concurrent change to the caller's list could make that thread throw.
    /// </summary>
    internal static IReadOnlyList<Acl> Copy(IReadOnlyList<Acl>? list)
    {
        if (list is null)
        {
            return Open;
        }

        Acl[] copy = [.. list];
        foreach (Acl entry in copy)
        {
            ArgumentNullException.ThrowIfNull(entry, nameof(list));
            ArgumentNullException.ThrowIfNull(entry.Scheme, nameof(list));
            ArgumentNullException.ThrowIfNull(entry.Id, nameof(list));
        }

        return copy;
    }
}
