using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Client.Calls;

namespace LockService.Client;

/// <summary>The service's address, the credentials and the retry settings of a client.</summary>
public sealed record LockServiceOptions
{
    /// <summary>The environment variable for the service's URL.</summary>
    public const string UrlVariable = "LOCKSERVICE_URL";

    /// <summary>The environment variable for the API key.</summary>
    public const string KeyVariable = "LOCKSERVICE_KEY";

    /// <summary>The environment variable for a file that contains the API key. Used only if <see cref="KeyVariable"/> is not set.</summary>
    public const string KeyFileVariable = "LOCKSERVICE_KEY_FILE";

    /// <summary>The service's base URL, which may have a path. Default: <c>LOCKSERVICE_URL</c>, or <c>http://127.0.0.1:8080</c>.</summary>
    public Uri Url { get; set; } = new(Variable(UrlVariable) ?? "http://127.0.0.1:8080", UriKind.RelativeOrAbsolute);

    /// <summary>The base URLs of further instances to fail over to, if there is no load balancer. Default: none.</summary>
    public IReadOnlyList<Uri> OtherUrls { get; set; } = [];

    /// <summary>
    /// An API key or bearer token. Default: <c>LOCKSERVICE_KEY</c>, or the first line of the file named by <c>LOCKSERVICE_KEY_FILE</c>, or
    /// null.
    /// </summary>
    [JsonIgnore]
    public string? Key { get; set; } = Variable(KeyVariable) ?? (Variable(KeyFileVariable) is { } file ? ReadKey(file) : null);

    /// <summary>
    /// How long a call is retried after transient failures, not counting time spent waiting at the service. A call with a longer wait is
    /// retried until that wait ends. Default 30 s, which outlasts a restart of the service. Range 1 s to 1 h.
    /// </summary>
    public TimeSpan RetryTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The name shown as the holder of this client's leases. It is not used for access control. Default: <c>host:pid</c>.
    /// </summary>
    public string Owner { get; set; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>
    /// A custom HTTP handler, for example for a client certificate. It is then responsible for proxy settings, and the client does not
    /// dispose it. Default: null.
    /// </summary>
    public HttpMessageHandler? Handler { get; set; }

    /// <summary>
    /// Whether requests are multiplexed over one WebSocket under high load. The client falls back to plain HTTP if WebSockets are
    /// unavailable. Default: true.
    /// </summary>
    public bool SharesConnection { get; set; } = true;

    /// <summary>
    /// Serializes and deserializes message bodies. Default: null, for <see cref="JsonSerializerDefaults.Web"/> (camelCase). A trimmed or
    /// Native AOT application passes the <c>Options</c> of its <see cref="JsonSerializerContext"/>.
    /// </summary>
    public JsonSerializerOptions? SerializerOptions { get; set; }

    /// <summary>Describes the options for logs, with the API key redacted.</summary>
    public override string ToString()
    {
        string url = Url is { IsAbsoluteUri: true } ? Instances.Describe(Url) : "(invalid)";
        string key = Key is null ? "(none)" : "(redacted)";
        return $"LockServiceOptions {{ Url = {url}, Key = {key}, Owner = {Owner}, RetryTimeout = {RetryTimeout} }}";
    }

    internal void ThrowIfInvalid()
    {
        foreach (Uri url in OtherUrls.Prepend(Url))
        {
            if (url is not { IsAbsoluteUri: true, Scheme: "http" or "https" })
            {
                throw new ArgumentException($"The service URL must begin with http:// or https://, but is '{url}'.");
            }
        }

        // HttpClient's own error for an invalid header could quote the key.
        if (Key is not null && Key.Any(character => char.IsControl(character) || !char.IsAscii(character)))
        {
            throw new ArgumentException("The API key must be printable ASCII. Check it for a trailing line break.");
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(RetryTimeout, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(RetryTimeout, TimeSpan.FromHours(1));
    }

    private static string ReadKey(string file) =>
        File.ReadLines(file).FirstOrDefault()?.Trim() is { Length: > 0 } key
            ? key
            : throw new ArgumentException($"The first line of the API key file '{file}' is empty.");

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
