using System.Text.Json.Serialization;

namespace LockService.Contracts.Service;

/// <summary>JSON serialization metadata for the status, health and hot-resource types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(StatusReply))]
[JsonSerializable(typeof(ProbeReply))]
[JsonSerializable(typeof(HotReply))]
internal sealed partial class ServiceJson : JsonSerializerContext;
