using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LockService.Contracts.Json;

namespace LockService.Contracts;

/// <summary>
/// How the contract's records become JSON and back. Members that are not known are skipped, since a later version may answer with more; the
/// service itself refuses them in requests.
/// </summary>
/// <remarks>
/// Requests are records with setters, because generated code gives a member that is left out of the JSON the default of its type, not of
/// its initializer, if it can only be set at initialization.
/// </remarks>
public static class ContractJson
{
    /// <summary>How deeply objects and arrays may be nested.</summary>
    public const int MaxDepth = 64;

#if NO_GENERATED_MESSAGES
    /// <summary>For a program that is compiled while somebody waits for it: half of the compiler's work would be the code that is generated for messages.</summary>
    private static IJsonTypeInfoResolver Messages { get; } = new DefaultJsonTypeInfoResolver();
#else
    /// <summary>The messages of every resource; each of them lists its own.</summary>
    private static IJsonTypeInfoResolver Messages { get; } =
        JsonTypeInfoResolver.Combine(
            SharedJson.Default,
            LockJson.Default,
            LeaseJson.Default,
            ElectionJson.Default,
            SemaphoreJson.Default,
            GroupJson.Default,
            CounterJson.Default,
            BarrierJson.Default,
            FenceJson.Default,
            RateLimitJson.Default,
            OnceJson.Default,
            ConfigJson.Default,
            QueueJson.Default,
            ScheduleJson.Default,
            TransactionJson.Default,
            ServiceJson.Default,
            AuditJson.Default,
            TerraformJson.Default,
            DaprJson.Default
        );
#endif

    /// <summary>The rules for all messages.</summary>
    public static JsonSerializerOptions Options { get; } =
        new()
        {
            TypeInfoResolver = Messages,
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            MaxDepth = MaxDepth,
            Converters = { new TimestampConverter() },
            // The default would write every letter beyond ASCII as an escape, to be safe inside HTML; the contract's JSON is never served as HTML.
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };

    /// <summary>How one kind of message becomes JSON and back.</summary>
    public static JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));
}
