namespace LockService.Recipes.Leases.Model;

/// <summary>
/// The directory <c>granted/</c>, through which instances notify each other. A <em>notice</em> is a znode that is created and deleted in
/// one transaction: nothing is stored, but every instance watches the directory and sees the znode's name. A notice tells an instance to
/// re-read the document of one of its waiters, or reports an overdue lease.
/// </summary>
internal static class GrantNotices
{
    internal static string FolderOf(string root) => $"{root}/granted";
}
