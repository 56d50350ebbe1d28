using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>The value, or the task to compute it. Members that the role has not are left out.</summary>
/// <param name="Key">The value's key.</param>
/// <param name="Role">`reader`: here is the value. `loader`: you, and nobody else, are to compute it, and publish it with `PUT`.</param>
/// <param name="Value">For a reader: the value.</param>
/// <param name="AgeMs">For a reader: how long ago it was published.</param>
/// <param name="LeaseId">For a loader: the secret that publishes the value, renews the lease and gives it back.</param>
/// <param name="FencingToken">For a loader: rises with every loader.</param>
/// <param name="Owner">For a loader: as given, or its address.</param>
/// <param name="TtlMs">For a loader: the lease ends this long after the request was sent, plus `waitedMs`.</param>
/// <param name="WaitedMs">For a loader: how much of the request's duration was waiting, rounded down.</param>
/// <param name="AcquiredAt">For a loader: since when it is one; for people to read, never for safety.</param>
/// <param name="ExpiresAt">For a loader: when the lease ends if it is not renewed; for people to read, never for safety.</param>
public sealed record OnceReply(
    [property: Required] string Key,
    [property: Required] OnceRole Role,
    JsonText? Value = null,
    long? AgeMs = null,
    string? LeaseId = null,
    long? FencingToken = null,
    string? Owner = null,
    long? TtlMs = null,
    long? WaitedMs = null,
    DateTimeOffset? AcquiredAt = null,
    DateTimeOffset? ExpiresAt = null
);

/// <summary>What a caller is who wants a value.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<OnceRole>))]
public enum OnceRole
{
    /// <summary>It gets the value.</summary>
    [JsonStringEnumMemberName("reader")]
    Reader,

    /// <summary>It is to compute the value.</summary>
    [JsonStringEnumMemberName("loader")]
    Loader,
}
