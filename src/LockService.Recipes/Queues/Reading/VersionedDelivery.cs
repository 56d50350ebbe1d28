using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Reading;

/// <summary>A message's delivery record with the version of its znode.</summary>
internal sealed record VersionedDelivery(MessageName Name, int Version, DeliveryRecord Record)
{
    /// <summary>Parses a delivery znode; null if it is missing.</summary>
    /// <exception cref="UnreadableDataException">The data is not a delivery record.</exception>
    internal static VersionedDelivery? From(MessageName name, NodeData? node)
    {
        if (node is null)
        {
            return null;
        }

        DeliveryRecord record = DeliveryRecord.Parse(node.Data) ?? throw UnreadableDataException.UnreadableRecord("a message");
        return new(name, node.Stat.Version, record);
    }
}
