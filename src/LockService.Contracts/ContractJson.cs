using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LockService.Contracts.Counters;
using LockService.Contracts.Elections;
using LockService.Contracts.Json;
using LockService.Contracts.Leases;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview;
using LockService.Contracts.Queues;
using LockService.Contracts.Semaphores;
using LockService.Contracts.Service;

namespace LockService.Contracts;

/// <summary>
/// JSON serialization settings for all request and response types. Unknown fields are ignored, so that a client keeps working when a later
/// version of the service adds fields to a response. The service itself rejects unknown fields in requests.
/// </summary>
/// <remarks>
/// Request types have setters instead of init-only properties. For an init-only property that is missing from the JSON, source-generated
/// deserializers assign the type's default value and so overwrite the property's initializer.
/// </remarks>
public static class ContractJson
{
    /// <summary>The maximum nesting depth of objects and arrays in a request.</summary>
    public const int MaxDepth = 64;

    /// <summary>How deeply a response may be nested. A response wraps stored values, such as message bodies, in more levels than their request had.</summary>
    public const int MaxResponseDepth = MaxDepth + 8;

    /// <summary>The combined source-generated metadata of all request and response types.</summary>
    private static IJsonTypeInfoResolver Messages { get; } =
        JsonTypeInfoResolver.Combine(
            SharedJson.Default,
            LockJson.Default,
            LeaseJson.Default,
            ElectionJson.Default,
            SemaphoreJson.Default,
            CounterJson.Default,
            QueueJson.Default,
            ServiceJson.Default,
            PreviewJson.Default
        );

    /// <summary>The serializer options for all request and response types.</summary>
    public static JsonSerializerOptions Options { get; } =
        new()
        {
            TypeInfoResolver = Messages,
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            MaxDepth = MaxResponseDepth,
            Converters = { new TimestampConverter() },
            Encoder = new PrintableJsonEncoder(),
        };

    /// <summary>Returns the serialization metadata of a request or response type.</summary>
    public static JsonTypeInfo<T> Of<T>() => Options.GetTypeInfo<T>();
}
