using System.Text.Json.Serialization;

namespace LockService.Contracts.Service;

/// <summary>JSON serialization metadata for the status and health types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(StatusReply))]
[JsonSerializable(typeof(ProbeReply))]
internal sealed partial class ServiceJson : JsonSerializerContext;
