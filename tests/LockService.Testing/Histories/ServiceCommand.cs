using System.Globalization;
using System.Net.Http.Json;

namespace LockService.Testing.Histories;

/// <summary>A condition of HTTP, such as <c>If-Match</c>, and its value.</summary>
public sealed record HttpCondition(string Header, string Value)
{
    /// <summary>The state must not be the one with this entity tag.</summary>
    public static HttpCondition IsNot(long tag) => new("If-None-Match", Quoted(tag));

    /// <summary>The state must be the one with this entity tag.</summary>
    public static HttpCondition Is(long tag) => new("If-Match", Quoted(tag));

    private static string Quoted(long tag) => string.Create(CultureInfo.InvariantCulture, $"\"{tag}\"");
}

/// <summary>A request that can be sent again.</summary>
/// <param name="Method">Its method.</param>
/// <param name="Path">Where to.</param>
/// <param name="Body">Becomes JSON; null for none.</param>
/// <param name="Condition">Its condition; null for none.</param>
public sealed record ServiceCommand(HttpMethod Method, string Path, object? Body, HttpCondition? Condition = null)
{
    internal HttpRequestMessage ToRequest(string? key)
    {
        // A change has content, if only an empty one: otherwise HttpClient would send it again, unasked, when its connection ends.
        var request = new HttpRequestMessage(Method, new Uri(Path, UriKind.Relative))
        {
            Content =
                Body is not null ? JsonContent.Create(Body)
                : Method == HttpMethod.Get ? null
                : new ByteArrayContent([]),
        };
        if (key is not null)
        {
            request.Headers.Add("Idempotency-Key", key);
        }

        if (Condition is not null)
        {
            request.Headers.Add(Condition.Header, Condition.Value);
        }

        return request;
    }
}
