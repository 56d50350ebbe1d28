using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Reading;

/// <summary>A message's delivery record with the version of its znode.</summary>
internal sealed record VersionedDelivery(MessageName Name, int Version, DeliveryRecord Record)
{
    /// <summary>The zxid of the record's last change; 0 unless the record was read.</summary>
    internal long Zxid { get; private init; }

    /// <summary>The znode's mtime, in Unix milliseconds; 0 unless the record was read.</summary>
    internal long WrittenAtMs { get; private init; }

    /// <summary>The message's version for conditional changes. It changes with the state and with each delivery.</summary>
    /// <remarks>
    /// An extension writes the znode too, and a hung consumer keeps extending. So a leased message's version is a digest of its lease's
    /// secret instead of the znode's version. The digest does not reveal the secret.
    /// </remarks>
    internal static string VersionOf(VersionedDelivery? delivery) =>
        delivery switch
        {
            null => "0",
            { Record.State: DeliveryState.Leased } => Convert.ToHexStringLower(
                SHA256.HashData(Encoding.UTF8.GetBytes(delivery.Record.GrantedSecret)),
                0,
                8
            ),
            _ => ((uint)delivery.Version + 1L).ToString(CultureInfo.InvariantCulture),
        };

    /// <summary>Parses a delivery znode; null if it is missing.</summary>
    /// <exception cref="UnreadableDataException">The data is not a delivery record.</exception>
    internal static VersionedDelivery? From(MessageName name, NodeData? node)
    {
        if (node is null)
        {
            return null;
        }

        DeliveryRecord record = DeliveryRecord.Parse(node.Data) ?? throw UnreadableDataException.UnreadableRecord("a message");
        return new(name, node.Stat.Version, record) { Zxid = node.Stat.ModifiedZxid, WrittenAtMs = node.Stat.ModifiedAt };
    }
}
