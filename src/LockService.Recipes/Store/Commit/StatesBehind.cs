using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// The nodes on which the units of a batch depend, as they are right behind it; read in the same round trip. If the batch is refused because of one unit, they tell
/// which others would be refused next. Without that each of those would cost the whole batch a round trip.
/// </summary>
/// <remarks>
/// A unit is refused here only with the error that ZooKeeper would have given at the moment of the read. Where the read does not tell, such as of nodes that change
/// in the batch, ZooKeeper decides.
/// </remarks>
internal sealed class StatesBehind
{
    private readonly PendingUnit[] _units;
    private readonly Task<Dictionary<string, Stat?>?> _nodes;

    /// <summary>Sends the reads; to be called right after the batch was sent.</summary>
    internal StatesBehind(PendingUnit[] units, ZooKeeperClient client, CancellationToken cancellation) =>
        (_units, _nodes) = (
            units,
            ReadAsync(client, [.. units.SelectMany(unit => unit.Unit.Operations).SelectMany(NodesOf).Distinct()], cancellation)
        );

    /// <summary>Finds the units that cannot be committed any more.</summary>
    /// <param name="refused">The one because of which the batch was refused; it is left out.</param>
    /// <returns>None if the reads were lost.</returns>
    internal async Task<IReadOnlyList<(PendingUnit Unit, CommitResult Refusal)>> FindOutdatedAsync(PendingUnit refused)
    {
        if (await _nodes.ConfigureAwait(false) is not { } nodes)
        {
            return [];
        }

        var outdated = new List<(PendingUnit, CommitResult)>();
        var changed = new HashSet<string>();
        foreach (PendingUnit pending in _units.Where(unit => unit != refused))
        {
            if (RefusalOf(pending.Unit, nodes, changed) is { } refusal)
            {
                outdated.Add((pending, refusal));
            }
            else
            {
                changed.UnionWith(pending.Unit.Operations.Select(operation => operation.Path));
            }
        }

        return outdated;
    }

    /// <returns>Null if the session was lost: the batch is sent again then, and ZooKeeper decides.</returns>
    private static async Task<Dictionary<string, Stat?>?> ReadAsync(ZooKeeperClient client, string[] paths, CancellationToken cancellation)
    {
        try
        {
            Stat?[] nodes = await Task.WhenAll(paths.Select(path => client.ExistsAsync(path, cancellation))).ConfigureAwait(false);
            return paths.Zip(nodes).ToDictionary();
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            return null;
        }
    }

    private static IEnumerable<string> NodesOf(UnitOperation operation) =>
        operation is UnitOperation.Create ? [operation.Path, ParentOf(operation.Path)] : [operation.Path];

    /// <param name="unit">The unit.</param>
    /// <param name="nodes">What was read.</param>
    /// <param name="changed">Nodes that units before it change: what was read of them does not count.</param>
    /// <returns>Null if it may yet be committed.</returns>
    private static CommitResult? RefusalOf(AtomicWrite unit, Dictionary<string, Stat?> nodes, HashSet<string> changed)
    {
        var own = new HashSet<string>();
        foreach ((int index, UnitOperation operation) in unit.Operations.Index())
        {
            if (changed.Contains(operation.Path) || !own.Add(operation.Path))
            {
                return null;
            }

            Stat? node = nodes[operation.Path];
            ErrorCode? error = operation switch
            {
                UnitOperation.Create when node is not null => ErrorCode.NodeExists,
                UnitOperation.Create when ParentOf(operation.Path) is var parent => changed.Contains(parent) || own.Contains(parent)
                    ? null
                    : Compare(nodes[parent], -1),
                UnitOperation.Delete when node is { ChildCount: > 0 } => null,
                UnitOperation.Delete deletion => Compare(node, deletion.Version),
                UnitOperation.SetData change => Compare(node, change.Version),
                UnitOperation.Check check => Compare(node, check.Version),
                _ => null,
            };
            if (error != ErrorCode.Ok)
            {
                return error is { } known ? CommitResult.Refused(unit, known, index) : null;
            }
        }

        return null;
    }

    private static ErrorCode Compare(Stat? node, int version) =>
        node is not { } present ? ErrorCode.NoNode
        : version == -1 || version == present.Version ? ErrorCode.Ok
        : ErrorCode.BadVersion;

    private static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];
}
