using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Testing.Histories;

/// <summary>An HTTP precondition header, such as <c>If-Match</c>, and its value.</summary>
public sealed record HttpCondition(string Header, string Value)
{
    /// <summary>Requires that the entity tag differs from <paramref name="tag"/>.</summary>
    public static HttpCondition IsNot(long tag) => new("If-None-Match", Quoted(tag));

    /// <summary>Requires that the entity tag equals <paramref name="tag"/>.</summary>
    public static HttpCondition Is(long tag) => new("If-Match", Quoted(tag));

    private static string Quoted(long tag) => string.Create(CultureInfo.InvariantCulture, $"\"{tag}\"");
}

/// <summary>A description of an HTTP request, from which each retry builds a new message.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Path">The request path.</param>
/// <param name="Body">The body, which is serialized as JSON, or null.</param>
/// <param name="Condition">The precondition, or null.</param>
public sealed record ServiceCommand(HttpMethod Method, string Path, object? Body, HttpCondition? Condition = null)
{
    internal HttpRequestMessage ToRequest(string? key)
    {
        // Give every write a body, even an empty one. HttpClient silently resends a request without a body when its connection closes.
        var request = new HttpRequestMessage(Method, new Uri(Path, UriKind.Relative))
        {
            Content =
                Body is not null ? JsonContent.Create(Body)
                : Method == HttpMethod.Get ? null
                : new ByteArrayContent([]),
        };
        if (key is not null)
        {
            // Callers give each call a unique label. A call that grants a lease needs 32 hex digits.
            request.Headers.Add("Idempotency-Key", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 16));
        }

        if (Condition is not null)
        {
            request.Headers.Add(Condition.Header, Condition.Value);
        }

        return request;
    }
}
