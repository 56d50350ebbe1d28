using System.Text;
using System.Text.Json;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>One request, which may be sent several times.</summary>
/// <param name="Method">The method.</param>
/// <param name="Path">Path and query, from <c>/v1</c> on.</param>
internal sealed record Call(HttpMethod Method, string Path)
{
    /// <summary>The body; null for none.</summary>
    internal byte[]? Body { get; init; }

    /// <summary>What the body is; null lets the service find out.</summary>
    internal string? ContentType { get; init; } = "application/json";

    /// <summary>What makes repetitions of a change harmless. The same for all of them, and new for every call.</summary>
    internal string? Key { get; init; }

    /// <summary>How long the service may hold the answer back.</summary>
    internal TimeSpan Wait { get; init; }

    /// <summary>One more header, such as a condition.</summary>
    internal (string Name, string Value)? Header { get; init; }

    internal static Call Get(string path, TimeSpan wait = default) => new(HttpMethod.Get, path) { Wait = wait };

    /// <summary>A change, under a new key.</summary>
    internal static Call Change(HttpMethod method, string path) => new(method, path) { Key = Guid.NewGuid().ToString("N") };

    /// <summary>A command, under a new key.</summary>
    internal static Call Post<T>(string path, T body, TimeSpan wait = default) =>
        Change(HttpMethod.Post, path) with
        {
            Body = JsonSerializer.SerializeToUtf8Bytes(body, ContractJson.Of<T>()),
            Wait = wait,
        };

    /// <summary>
    /// The same request with less time to wait. The body stays as it is, since the key stands for it; <c>Prefer</c> shortens what it says.
    /// </summary>
    internal Call WaitingFor(TimeSpan left) =>
        left == Wait
            ? this
            : this with
            {
                Wait = left,
                Header = ("Prefer", FormattableString.Invariant($"wait={Math.Ceiling(left.TotalSeconds)}")),
            };

    internal HttpRequestMessage ToRequest(Uri instance)
    {
        var request = new HttpRequestMessage(Method, new Uri(instance, Path));
        if (Body is not null)
        {
            request.Content = new ByteArrayContent(Body);
            if (ContentType is not null)
            {
                request.Content.Headers.TryAddWithoutValidation("Content-Type", ContentType);
            }
        }
        else if (Method != HttpMethod.Get)
        {
            // HttpClient sends a request without content again when its connection ends, and tells only what became of the last copy.
            request.Content = new ByteArrayContent([]);
        }

        if (Key is not null)
        {
            request.Headers.Add("Idempotency-Key", Key);
        }

        if (Header is var (name, value))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return request;
    }
}

/// <summary>What callers choose, in addresses.</summary>
internal static class ResourcePath
{
    /// <summary>The path of a resource.</summary>
    /// <exception cref="ArgumentException">No resource can have that name.</exception>
    internal static string Of(string kind, string name) =>
        ResourceNames.IsValid(name)
            ? $"/v1/{kind}/{Uri.EscapeDataString(name)}"
            : throw new ArgumentException($"The name '{name}' {ResourceNames.Rule}", nameof(name));

    /// <summary>Adds a query.</summary>
    /// <param name="path">The path.</param>
    /// <param name="values">Names, and values as they are, which are escaped here; null for one that is left out.</param>
    internal static string WithQuery(string path, params ReadOnlySpan<(string Name, string? Value)> values)
    {
        var query = new StringBuilder(path);
        char separator = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        foreach ((string name, string? value) in values)
        {
            if (value is not null)
            {
                query.Append(separator).Append(name).Append('=').Append(Uri.EscapeDataString(value));
                separator = '&';
            }
        }

        return query.ToString();
    }
}
