using System.Text.Json;
using LockService.Contracts;

namespace LockService.Api.Responses;

/// <summary>One event in a stream.</summary>
/// <param name="Type">The event's name.</param>
/// <param name="Id">The event's id, which a client sends as Last-Event-ID to resume the stream.</param>
/// <param name="Data">The event's data, as UTF-8 JSON.</param>
internal readonly record struct SentEvent(string Type, string Id, byte[] Data)
{
    internal static SentEvent Of<T>(string type, string id, T reply) =>
        new(type, id, JsonSerializer.SerializeToUtf8Bytes(reply, ContractJson.Of<T>()));
}
