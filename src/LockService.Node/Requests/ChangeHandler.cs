using System.Globalization;
using LockService.Node.Access;
using LockService.Node.Connections;
using LockService.Node.Storage;
using LockService.Node.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Requests;

/// <summary>
/// Carries out changes with ZooKeeper's checks, in its order: which of two errors a client sees is part of the behaviour. The caller settles the
/// changes, or takes them back.
/// </summary>
internal sealed class ChangeHandler(DataTree tree, TreeStore store, NodeOptions options)
{
    private const long MaxTtl = (1L << 40) - 1;

    /// <summary>Nodes of the server itself, which cannot be deleted.</summary>
    private static readonly string[] s_reserved = ["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"];

    /// <summary>Carries out one change and writes its reply.</summary>
    internal ErrorCode Apply(in ChangeRequest request, ClientConnection caller, long zxid, long now, JuteWriter reply)
    {
        switch (request.Op)
        {
            case OpCode.Delete:
                return Delete(request, caller, zxid);
            case OpCode.SetData:
                return SetData(request, caller, zxid, now, reply);
            case OpCode.SetAcl:
                return SetAcl(request, caller, reply);
            case OpCode.Check:
                return FindFor(request, Permissions.Read, caller, out _);
            default:
                ErrorCode error = Create(request, caller, zxid, now, out TreeNode? node);
                if (error == ErrorCode.Ok)
                {
                    reply.WriteString(node!.Path);
                    if (request.Op != OpCode.Create)
                    {
                        reply.WriteStat(node.Stat);
                    }
                }

                return error;
        }
    }

    private ErrorCode Create(in ChangeRequest request, ClientConnection caller, long zxid, long now, out TreeNode? created)
    {
        created = null;
        var mode = (CreateMode)request.Flags;
        bool hasTtl = mode is CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl;
        bool ttlFits = hasTtl ? request.Ttl is > 0 and <= MaxTtl : request.Ttl == -1;
        int slash = request.Path.LastIndexOf('/');
        if (!Enum.IsDefined(mode) || !ttlFits || slash < 0 || request.Path.Contains('\0', StringComparison.Ordinal))
        {
            return ErrorCode.BadArguments;
        }

        if (AccessRules.Resolve(request.Acl, caller.Identities) is not { } acl)
        {
            return ErrorCode.InvalidAcl;
        }

        if (tree.Find(request.Path.AsSpan(0, slash)) is not { } parent)
        {
            return ErrorCode.NoNode;
        }

        if (!AccessRules.Allows(parent.Acl, Permissions.Create, caller.Identities))
        {
            return ErrorCode.NoAuth;
        }

        string path = NodePath.IsSequential(mode) ? request.Path + Number(parent.Creations) : request.Path;
        ErrorCode refusal =
            !NodePath.IsValid(path) ? ErrorCode.BadArguments
            : tree.Find(path) is not null ? ErrorCode.NodeExists
            : parent.Kind == NodeKind.Ephemeral ? ErrorCode.NoChildrenForEphemerals
            : IsFull(TreeNode.BytesOf(path, request.Data)) ? ErrorCode.QuotaExceeded
            : ErrorCode.Ok;
        if (refusal == ErrorCode.Ok)
        {
            NodeKind kind =
                request.Op == OpCode.CreateContainer ? NodeKind.Container
                : hasTtl ? NodeKind.Ttl
                : mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential ? NodeKind.Ephemeral
                : NodeKind.Persistent;
            long owner = kind switch
            {
                NodeKind.Ephemeral => caller.Session!.Id,
                NodeKind.Ttl => request.Ttl,
                _ => 0,
            };
            created = tree.Create(parent, path, request.Data, acl, kind, owner, zxid, now);
        }

        return refusal;
    }

    private ErrorCode Delete(in ChangeRequest request, ClientConnection caller, long zxid)
    {
        int slash = request.Path.LastIndexOf('/');
        if (slash < 0 || request.Path.Contains('\0', StringComparison.Ordinal) || s_reserved.Contains(request.Path))
        {
            return ErrorCode.BadArguments;
        }

        if (tree.Find(request.Path.AsSpan(0, slash)) is not { } parent)
        {
            return ErrorCode.NoNode;
        }

        if (!AccessRules.Allows(parent.Acl, Permissions.Delete, caller.Identities))
        {
            return ErrorCode.NoAuth;
        }

        if (tree.Find(request.Path) is not { } node)
        {
            return ErrorCode.NoNode;
        }

        if (request.Version != -1 && request.Version != node.Version)
        {
            return ErrorCode.BadVersion;
        }

        if (node.ChildCount > 0)
        {
            return ErrorCode.NotEmpty;
        }

        tree.Delete(node, zxid);
        return ErrorCode.Ok;
    }

    private ErrorCode SetData(in ChangeRequest request, ClientConnection caller, long zxid, long now, JuteWriter reply)
    {
        ErrorCode error = FindFor(request, Permissions.Write, caller, out TreeNode? node);
        if (error != ErrorCode.Ok)
        {
            return error;
        }

        if (IsFull((request.Data?.Length ?? 0) - (node!.Data?.Length ?? 0)))
        {
            return ErrorCode.QuotaExceeded;
        }

        tree.SetData(node, request.Data, zxid, now);
        reply.WriteStat(node.Stat);
        return ErrorCode.Ok;
    }

    private ErrorCode SetAcl(in ChangeRequest request, ClientConnection caller, JuteWriter reply)
    {
        if (!NodePath.IsValid(request.Path))
        {
            return ErrorCode.BadArguments;
        }

        if (AccessRules.Resolve(request.Acl, caller.Identities) is not { } acl)
        {
            return ErrorCode.InvalidAcl;
        }

        if (tree.Find(request.Path) is not { } node)
        {
            return ErrorCode.NoNode;
        }

        if (!AccessRules.Allows(node.Acl, Permissions.Admin, caller.Identities))
        {
            return ErrorCode.NoAuth;
        }

        if (request.Version != -1 && request.Version != node.AclVersion)
        {
            return ErrorCode.BadVersion;
        }

        if (!ReferenceEquals(acl, Acl.Open) && IsFull(1))
        {
            return ErrorCode.QuotaExceeded;
        }

        tree.SetAcl(node, acl);
        reply.WriteStat(node.Stat);
        return ErrorCode.Ok;
    }

    private ErrorCode FindFor(in ChangeRequest request, Permissions wanted, ClientConnection caller, out TreeNode? node)
    {
        node = null;
        if (!NodePath.IsValid(request.Path))
        {
            return ErrorCode.BadArguments;
        }

        node = tree.Find(request.Path);
        return node is null ? ErrorCode.NoNode
            : !AccessRules.Allows(node.Acl, wanted, caller.Identities) ? ErrorCode.NoAuth
            : request.Version != -1 && request.Version != node.Version ? ErrorCode.BadVersion
            : ErrorCode.Ok;
    }

    /// <summary>What makes the tree smaller, or leaves it as large, is never refused.</summary>
    private bool IsFull(long more) => more > 0 && (store.IsFull || tree.Bytes + more > options.MaxBytes);

    /// <summary>Ten characters, the sign of an overflown number included.</summary>
    private static string Number(int number) =>
        number >= 0
            ? number.ToString("D10", CultureInfo.InvariantCulture)
            : "-" + (-(long)number).ToString("D9", CultureInfo.InvariantCulture);
}
