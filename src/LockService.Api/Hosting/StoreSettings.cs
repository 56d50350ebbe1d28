namespace LockService.Api.Hosting;

/// <summary>
/// Reads where the state is. Instances that are meant to share an ensemble, and are not told of it, would each grant every lock: so whoever serves
/// other machines must say which it is.
/// </summary>
/// <param name="text">The text of a setting; null if it is not set.</param>
/// <param name="addMistake">Takes the setting and what is wrong with it.</param>
internal sealed class StoreSettings(Func<string, string?> text, Action<string, string> addMistake)
{
    private const string Store = "Store";
    private const string Choices =
        "Set LockService__ZooKeeper=host:2181, or LockService__Store=embedded if no other instance serves the same callers.";

    private readonly string? _store = text(Store)?.ToLowerInvariant();

    /// <summary>Whether nothing of the state is to outlive the service.</summary>
    internal bool IsInMemory => _store == "memory";

    /// <param name="open">An address that other machines can reach; null for none.</param>
    /// <returns>Whether the service keeps the state itself.</returns>
    internal bool ReadIsEmbedded(string? open)
    {
        string? servers = text("ZooKeeper");
        string? mistake = (_store, servers) switch
        {
            (null, null) when open is not null => $"it must be set where other machines are served, as at {open}. {Choices}",
            ("zookeeper", null) => $"it is 'zookeeper', but no servers are named. {Choices}",
            ("embedded" or "memory", not null) =>
                $"it is '{_store}', but LockService__ZooKeeper={servers} is set, too. Remove that, or set LockService__Store=zookeeper.",
            (null or "zookeeper" or "embedded" or "memory", _) => null,
            _ => $"'{_store}' is none of zookeeper, embedded and memory.",
        };
        if (mistake is not null)
        {
            addMistake(Store, mistake);
        }

        return servers is null;
    }
}
