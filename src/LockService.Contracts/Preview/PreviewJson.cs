using System.Text.Json.Serialization.Metadata;
using LockService.Contracts.Preview.Configuration;
using LockService.Contracts.Preview.Groups;
using LockService.Contracts.Preview.Once;
using LockService.Contracts.Preview.RateLimits;
using LockService.Contracts.Preview.Transactions;

namespace LockService.Contracts.Preview;

/// <summary>The source-generated metadata of the previews' request and response types.</summary>
internal static class PreviewJson
{
    internal static IJsonTypeInfoResolver Default { get; } =
        JsonTypeInfoResolver.Combine(
            GroupJson.Default,
            RateLimitJson.Default,
            OnceJson.Default,
            ConfigJson.Default,
            TransactionJson.Default
        );
}
