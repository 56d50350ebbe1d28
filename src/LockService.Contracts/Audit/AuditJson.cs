using System.Text.Json.Serialization;

namespace LockService.Contracts.Audit;

/// <summary>JSON serialization metadata for the audit types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AuditReply))]
internal sealed partial class AuditJson : JsonSerializerContext;
