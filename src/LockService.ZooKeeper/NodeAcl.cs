namespace LockService.ZooKeeper;

/// <summary>A znode's ACL and its <see cref="ZooKeeper.Stat"/>, read atomically.</summary>
/// <param name="Entries">
/// The ACL entries. Since 3.4.14 and 3.5.5, a caller without <see cref="Permissions.Admin"/> sees <c>x</c> instead of the hash in
/// <c>digest</c> entries.
/// </param>
/// <param name="Stat">The znode's stat. Pass its <see cref="Stat.AclVersion"/> to replace the ACL conditionally.</param>
public sealed record NodeAcl(IReadOnlyList<Acl> Entries, Stat Stat);
