using System.Text.Json.Serialization;

namespace LockService.Contracts.Elections;

/// <summary>JSON serialization metadata for the election types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(CampaignRequest))]
[JsonSerializable(typeof(ProclaimRequest))]
[JsonSerializable(typeof(LeadershipReply))]
[JsonSerializable(typeof(ElectionReply))]
[JsonSerializable(typeof(ElectionListReply))]
[JsonSerializable(typeof(ElectionEventReply))]
[JsonSerializable(typeof(NotElectedProblem))]
internal sealed partial class ElectionJson : JsonSerializerContext;
