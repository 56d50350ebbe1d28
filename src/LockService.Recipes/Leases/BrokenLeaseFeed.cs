using System.Globalization;
using LockService.Recipes.Engine;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// Tells which leases were broken, whatever they were on. So one stream is enough for all that a program holds, and it costs nothing until something is broken.
/// </summary>
/// <remarks>
/// The transaction that breaks a lease also creates a node whose name is the lease's fencing token, and deletes that: nothing of it ever stays, but watches report the
/// name. The token is no secret, and says nothing of what the lease was on.
/// </remarks>
internal sealed class BrokenLeaseFeed(RecipeServices services) : Feed<BrokenLease>(services, FolderOf(services))
{
    protected override BrokenLease Resync => new(FencingToken: null);

    internal static string FolderOf(RecipeServices services) => $"{services.Options.Root}/broken";

    /// <summary>Adds the notice to the unit that breaks the lease. It is refused until there is a folder.</summary>
    internal static void AddNotice(AtomicWrite unit, RecipeServices services, long token)
    {
        string notice = string.Create(CultureInfo.InvariantCulture, $"{FolderOf(services)}/{token}");
        unit.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }

    protected override bool IsWanted(string name) => false;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        // There is nothing to know but what happens.
    }

    protected override void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (type == WatchEventType.NodeCreated && long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out long token))
        {
            Log.Append(new BrokenLease(token));
        }
    }

    protected override TimeSpan? TellWhatIsDue() => null;
}
