using System.Globalization;
using LockService.Recipes.Leases.Persistence;
using LockService.Store.Feeds;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Reading;

/// <summary>
/// Reports the fencing tokens of all revoked leases. One stream covers everything that a client holds, and causes no load until a lease is
/// revoked.
/// </summary>
/// <remarks>
/// The revoking transaction creates and deletes a znode that is named after the token, and a watch reports the name. Every subscriber may
/// see every token, because a token is not a secret and does not reveal its resource.
/// </remarks>
internal sealed class RevokedLeaseFeed(string root) : Feed<RevokedLease>(RevocationNotice.FolderOf(root))
{
    protected override RevokedLease Resync => new(FencingToken: null);

    protected override bool IsWanted(string name) => false;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        // This feed has events but no state.
    }

    protected override void Apply(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (type == WatchEventType.NodeCreated && long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out long token))
        {
            Log.Append(new RevokedLease(token));
        }
    }
}
