using LockService.EmbeddedStore.Access;
using LockService.EmbeddedStore.Connections;
using LockService.EmbeddedStore.Tree;
using LockService.EmbeddedStore.Watches;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Requests;

/// <summary>Handles the requests that add, check, remove or restore watches. The comments give each request's wire format.</summary>
internal sealed class WatchHandler(DataTree tree, WatchRegistry watches)
{
    // addWatch: ustring path, int mode (0 persistent, 1 persistent recursive); reply: int 0
    internal ErrorCode Add(ref JuteReader reader, ClientConnection caller, JuteWriter reply)
    {
        string path = reader.ReadPath();
        int mode = reader.ReadInt();
        if (mode is not (0 or 1))
        {
            return ErrorCode.MarshallingError;
        }

        watches.AddPersistent(path, caller, recursive: mode == 1);
        reply.WriteInt(0);
        return ErrorCode.Ok;
    }

    // checkWatches, removeWatches: ustring path, int watcherType (1 children, 2 data, 3 any, 4 persistent, 5 persistent recursive)
    internal ErrorCode Check(ref JuteReader reader, ClientConnection caller, bool remove)
    {
        string path = reader.ReadPath();
        int type = reader.ReadInt();
        (WatchModes data, WatchModes children)? modes = type switch
        {
            1 => (WatchModes.None, WatchModes.Once),
            2 => (WatchModes.Once, WatchModes.None),
            3 => (WatchModes.Any, WatchModes.Any),
            4 => (WatchModes.Persistent, WatchModes.Persistent),
            5 => (WatchModes.Recursive, WatchModes.None),
            _ => null,
        };
        if (modes is not { } wanted)
        {
            return ErrorCode.MarshallingError;
        }

        if (remove)
        {
            bool removedData = watches.Data.Remove(path, caller, wanted.data);
            bool removedChildren = watches.Children.Remove(path, caller, wanted.children);
            return removedData || removedChildren ? ErrorCode.Ok : ErrorCode.NoWatcher;
        }

        bool found = watches.Data.Has(path, caller, wanted.data) || watches.Children.Has(path, caller, wanted.children);
        return found ? ErrorCode.Ok : ErrorCode.NoWatcher;
    }

    // setWatches, setWatches2: long relativeZxid, vector<ustring> data, exist, child; setWatches2: also persistent, recursive
    internal ErrorCode Restore(ref JuteReader reader, ClientConnection caller, bool withPersistent)
    {
        long since = reader.ReadLong();
        (string[] data, string[] missing, string[] children) = (reader.ReadStrings(), reader.ReadStrings(), reader.ReadStrings());
        (string[] persistent, string[] recursive) = withPersistent ? (reader.ReadStrings(), reader.ReadStrings()) : ([], []);
        foreach (string path in data)
        {
            Restore(path, caller, watches.Data, WatchEventType.NodeDataChanged, node => node.ModifiedZxid > since);
        }

        foreach (string path in missing)
        {
            if (tree.Find(path) is { } node)
            {
                NotifyIfReadable(caller, WatchEventType.NodeCreated, path, node);
            }
            else
            {
                watches.Data.Add(path, caller, WatchModes.Once);
            }
        }

        foreach (string path in children)
        {
            Restore(path, caller, watches.Children, WatchEventType.NodeChildrenChanged, node => node.ChildrenZxid > since);
        }

        foreach (string path in persistent)
        {
            watches.AddPersistent(path, caller, recursive: false);
        }

        foreach (string path in recursive)
        {
            watches.AddPersistent(path, caller, recursive: true);
        }

        return ErrorCode.Ok;
    }

    /// <summary>
    /// Restores a watch after a reconnect, or fires it immediately if the znode changed while the client was disconnected.
    /// </summary>
    private void Restore(string path, ClientConnection caller, WatchTable table, WatchEventType change, Func<TreeNode, bool> hasChanged)
    {
        if (tree.Find(path) is not { } node)
        {
            caller.Notify(WatchEventType.NodeDeleted, path, -1);
        }
        else if (hasChanged(node))
        {
            NotifyIfReadable(caller, change, path, node);
        }
        else
        {
            table.Add(path, caller, WatchModes.Once);
        }
    }

    /// <summary>Sends a missed notification if the client may read the znode.</summary>
    private static void NotifyIfReadable(ClientConnection caller, WatchEventType type, string path, TreeNode node)
    {
        if (AccessRules.Allows(node.Acl, Permissions.Read, caller.Identities))
        {
            caller.Notify(type, path, -1);
        }
    }
}
