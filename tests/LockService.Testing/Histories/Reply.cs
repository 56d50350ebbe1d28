using System.Net;
using System.Text.Json;

namespace LockService.Testing.Histories;

/// <summary>An HTTP response from the service.</summary>
/// <param name="Status">The status code.</param>
/// <param name="Body">The JSON body. Undefined if the body was empty, and a JSON string with the raw text if it was not valid JSON.</param>
public sealed record Reply(HttpStatusCode Status, JsonElement Body)
{
    /// <summary>The entity tag as a number, or null if there is none.</summary>
    public long? Version { get; init; }

    /// <summary>The <c>X-Config-Version</c> header, or null if there is none.</summary>
    public long? ConfigVersion { get; init; }

    /// <summary>The problem's <c>code</c>, or empty if the body is not a problem.</summary>
    public string Code =>
        Body.ValueKind == JsonValueKind.Object && Body.TryGetProperty("code", out JsonElement code) ? code.GetString() ?? "" : "";

    /// <summary>Returns a numeric field of the body.</summary>
    /// <exception cref="KeyNotFoundException">The body has no such field.</exception>
    public long Number(string member) => Body.GetProperty(member).GetInt64();

    /// <summary>Returns a string field of the body.</summary>
    /// <exception cref="KeyNotFoundException">The body has no such field.</exception>
    public string Text(string member) => Body.GetProperty(member).GetString()!;

    /// <inheritdoc/>
    public override string ToString() => $"{(int)Status} {Body}";

    internal static Reply Parse(HttpStatusCode status, byte[] body)
    {
        if (body.Length == 0)
        {
            return new Reply(status, default);
        }

        try
        {
            return new Reply(status, JsonSerializer.Deserialize<JsonElement>(body));
        }
        catch (JsonException)
        {
            return new Reply(status, JsonSerializer.SerializeToElement(System.Text.Encoding.UTF8.GetString(body)));
        }
    }
}
