namespace LockService.Client;

/// <summary>Where the service is, and who calls.</summary>
public sealed record LockServiceOptions
{
    /// <summary>The variable of the environment that has the service's address.</summary>
    public const string UrlVariable = "LOCKSERVICE_URL";

    /// <summary>The variable of the environment that has the API key.</summary>
    public const string KeyVariable = "LOCKSERVICE_KEY";

    /// <summary>The variable of the environment that names a file with the API key. It counts only if there is no key in the environment itself.</summary>
    public const string KeyFileVariable = "LOCKSERVICE_KEY_FILE";

    /// <summary>The service's address. Default: what <c>LOCKSERVICE_URL</c> has, or <c>http://127.0.0.1:8080</c>.</summary>
    public Uri Url { get; set; } = new(Variable(UrlVariable) ?? "http://127.0.0.1:8080");

    /// <summary>The addresses of further instances, if no load balancer chooses one. When an instance fails, the next one is asked. Default: none.</summary>
    public IReadOnlyList<Uri> OtherUrls { get; set; } = [];

    /// <summary>An API key or a token. Default: what <c>LOCKSERVICE_KEY</c> has, or the first line of the file that <c>LOCKSERVICE_KEY_FILE</c> names; null for none.</summary>
    public string? Key { get; set; } = Variable(KeyVariable) ?? (Variable(KeyFileVariable) is { } file ? ReadKey(file) : null);

    /// <summary>
    /// How long a call goes on trying while the service does not answer, beside the time that it may wait. Default 30 s, range 1 s to 1 h. Short times fail where
    /// a restart of the service would have been over.
    /// </summary>
    public TimeSpan RetryTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>What people read who look at a lock. Default: the machine's name and the process id.</summary>
    public string Owner { get; set; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>Sends the requests, with a client certificate for instance. Default: null, for a handler of the client's own.</summary>
    public HttpMessageHandler? Handler { get; set; }

    /// <summary>
    /// Whether requests share one connection, a WebSocket, while there are many, at a time or in a second. Default: true. Where the service or something on the way to it has no
    /// WebSockets, the client notices that, and uses connections as usual.
    /// </summary>
    public bool SharesConnection { get; set; } = true;

    internal void ThrowIfInvalid()
    {
        if (OtherUrls.Prepend(Url).FirstOrDefault(url => !url.IsAbsoluteUri || url.Scheme is not ("http" or "https")) is { } wrong)
        {
            throw new ArgumentException($"The service's address must begin with http:// or https://, but is '{wrong}'.");
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(RetryTimeout, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(RetryTimeout, TimeSpan.FromHours(1));
    }

    private static string ReadKey(string file) =>
        File.ReadLines(file).FirstOrDefault()?.Trim() is { Length: > 0 } key
            ? key
            : throw new ArgumentException($"The first line of '{file}' has no key.");

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
