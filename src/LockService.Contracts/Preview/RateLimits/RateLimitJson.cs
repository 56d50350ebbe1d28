using System.Text.Json.Serialization;

namespace LockService.Contracts.Preview.RateLimits;

/// <summary>JSON metadata for the requests and responses of rate limits.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(TakeRateLimitRequest))]
[JsonSerializable(typeof(TakeRateLimitReply))]
[JsonSerializable(typeof(GiveBackRateLimitRequest))]
[JsonSerializable(typeof(RateLimitReply))]
[JsonSerializable(typeof(RateLimitListReply))]
[JsonSerializable(typeof(RateLimitedProblem))]
internal sealed partial class RateLimitJson : JsonSerializerContext;
