using System.Text.Json.Serialization;

namespace LockService.Contracts.Leases;

/// <summary>JSON serialization metadata for the types that apply to leases of every kind.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(LeaseStateReply))]
[JsonSerializable(typeof(RevokedLeaseReply))]
[JsonSerializable(typeof(RenewLeasesRequest))]
[JsonSerializable(typeof(RenewLeasesReply))]
[JsonSerializable(typeof(ReleaseLeasesRequest))]
[JsonSerializable(typeof(ReleaseLeasesReply))]
internal sealed partial class LeaseJson : JsonSerializerContext;
