using System.Text.Json.Serialization;

namespace LockService.Contracts.Locks;

/// <summary>JSON serialization metadata for the lock types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AcquireRequest))]
[JsonSerializable(typeof(LeaseReply))]
[JsonSerializable(typeof(VerifyRequest))]
[JsonSerializable(typeof(VerifyReply))]
[JsonSerializable(typeof(LockReply))]
[JsonSerializable(typeof(LockListReply))]
[JsonSerializable(typeof(LockEventReply))]
[JsonSerializable(typeof(LockHeldProblem))]
[JsonSerializable(typeof(WaitsReply))]
internal sealed partial class LockJson : JsonSerializerContext;
