using System.Text.Json.Serialization;

namespace LockService.Contracts.Counters;

/// <summary>JSON serialization metadata for the counter types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(IncrementRequest))]
[JsonSerializable(typeof(IncrementReply))]
[JsonSerializable(typeof(SetCounterRequest))]
[JsonSerializable(typeof(CounterReply))]
[JsonSerializable(typeof(CounterListReply))]
[JsonSerializable(typeof(CounterOutOfRangeProblem))]
internal sealed partial class CounterJson : JsonSerializerContext;
