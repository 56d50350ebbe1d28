using System.Text.Json.Serialization;

namespace LockService.Contracts.Queues;

/// <summary>JSON serialization metadata for the queue types.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(EnqueueRequest))]
[JsonSerializable(typeof(EnqueueReply))]
[JsonSerializable(typeof(DequeueRequest))]
[JsonSerializable(typeof(DequeueReply))]
[JsonSerializable(typeof(AckRequest))]
[JsonSerializable(typeof(AckReply))]
[JsonSerializable(typeof(NackRequest))]
[JsonSerializable(typeof(NackReply))]
[JsonSerializable(typeof(ExtendRequest))]
[JsonSerializable(typeof(ExtendReply))]
[JsonSerializable(typeof(SetQueueRequest))]
[JsonSerializable(typeof(QueueReply))]
[JsonSerializable(typeof(QueueEventReply))]
[JsonSerializable(typeof(QueueListReply))]
[JsonSerializable(typeof(QueueMessagesReply))]
[JsonSerializable(typeof(RedriveRequest))]
[JsonSerializable(typeof(RedriveReply))]
[JsonSerializable(typeof(ChangeMessageRequest))]
[JsonSerializable(typeof(PurgeRequest))]
[JsonSerializable(typeof(PurgeReply))]
[JsonSerializable(typeof(PurgeGroupRequest))]
[JsonSerializable(typeof(PurgeGroupReply))]
internal sealed partial class QueueJson : JsonSerializerContext;
