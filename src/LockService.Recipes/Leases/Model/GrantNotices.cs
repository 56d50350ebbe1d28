using System.Globalization;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// The directory in which instances notify each other by creating and at once deleting a znode. A notice reports a grant, reports an
/// overdue lease, or requests a turn: it asks the other instances to pause their writes to a contended resource.
/// </summary>
internal static class GrantNotices
{
    /// <summary>Separates the parts of a <see cref="TurnNotice"/>. The names of lease znodes never contain it.</summary>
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
