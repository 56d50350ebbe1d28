using System.Text.Json.Serialization;

namespace LockService.Contracts.Semaphores;

/// <summary>JSON serialization metadata for the semaphore types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(SetSemaphoreRequest))]
[JsonSerializable(typeof(AcquirePermitsRequest))]
[JsonSerializable(typeof(PermitLeaseReply))]
[JsonSerializable(typeof(SemaphoreReply))]
[JsonSerializable(typeof(SemaphoreListReply))]
[JsonSerializable(typeof(SemaphoreEventReply))]
[JsonSerializable(typeof(NoPermitsProblem))]
internal sealed partial class SemaphoreJson : JsonSerializerContext;
