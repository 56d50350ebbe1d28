using System.Globalization;

namespace LockService.Recipes.Leases.Model;

/// <summary>The directory in which instances notify each other of grants, overdue leases and requests for a turn.</summary>
internal static class GrantNotices
{
    /// <summary>Separates the parts of a <see cref="TurnNotice"/>. Lease names never contain it.</summary>
    internal const char Separator = '?';

    internal static string FolderOf(string root) => $"{root}/granted";

    /// <summary>
    /// The path of a notice that asks the other instances to pause their writes to a resource. A pause of zero withdraws the request.
    /// </summary>
    internal static string TurnNotice(string root, LeaseKind kind, string name, TimeSpan pause) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{FolderOf(root)}/{kind.Folder}{Separator}{(int)pause.TotalMilliseconds}{Separator}{ResourceName.ToNode(name)}"
        );
}
