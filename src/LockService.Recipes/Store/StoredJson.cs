using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace LockService.Recipes.Store;

/// <summary>The data of nodes that is JSON.</summary>
internal static class StoredJson
{
    /// <summary>Null if the data is something else: any client can write to ZooKeeper, past the service.</summary>
    internal static T? Parse<T>(ReadOnlyMemory<byte> data, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return data.IsEmpty ? null : JsonSerializer.Deserialize(data.Span, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
