using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace LockService.Testing;

/// <summary>A running instance of the service as a test sees it: a loopback address and a log.</summary>
public abstract class TestService : IAsyncDisposable
{
    /// <summary>
    /// The value of <c>LockService:StoreDeadlineMs</c> for tests that are not about the deadline. With the service's default of 2.5 s, a
    /// stalled machine would fail their requests with 503 or 504.
    /// </summary>
    public const string PatientStoreDeadlineMs = "20000";

    /// <summary>Every write produces an audit line, so only the most recent ones are kept.</summary>
    private const int MaxAuditLines = 1000;

    private static readonly TimeSpan s_startDeadline = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<string> _log = new();
    private readonly ConcurrentQueue<string> _audit = new();

    /// <summary>Picks a free port for the instance.</summary>
    protected TestService()
    {
        Address = new Uri($"http://127.0.0.1:{FreePort.Next()}");
        Http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1000 })
        {
            BaseAddress = Address,
            Timeout = TimeSpan.FromMinutes(12),
        };
    }

    /// <summary>The address that the instance listens on.</summary>
    public Uri Address { get; }

    /// <summary>A client for <see cref="Address"/>.</summary>
    public HttpClient Http { get; }

    /// <summary>The whole log, followed by the most recent audit lines.</summary>
    public string Log => string.Join('\n', _log.Concat(AuditTail()));

    /// <summary>The last log lines, without audit lines.</summary>
    public string LogTail(int lines = 40) => string.Join('\n', _log.TakeLast(lines));

    /// <summary>The most recent audit lines.</summary>
    public virtual IReadOnlyList<string> AuditTail() => _audit.ToArray();

    /// <summary>The requests in <see cref="AuditTail"/>, without ended leases, dead letters and the counts of omitted entries.</summary>
    public IReadOnlyList<JsonObject> AuditedRequests() =>
        [.. AuditTail().Select(line => JsonNode.Parse(line)!["State"]).OfType<JsonObject>().Where(state => state.ContainsKey("RequestId"))];

    /// <summary>Waits until <c>/readyz</c> returns 200.</summary>
    public async Task ReadyAsync()
    {
        try
        {
            await Eventually.TrueAsync("the service is ready", () => ProbeAsync("/readyz"), s_startDeadline);
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}\n{LogTail()}", e);
        }
    }

    /// <summary>Stops the instance if it is still running.</summary>
    public abstract ValueTask DisposeAsync();

    /// <summary>Waits until <c>/livez</c> returns 200.</summary>
    protected Task LiveAsync() => Eventually.TrueAsync("the service responds", () => ProbeAsync("/livez"), s_startDeadline);

    /// <summary>Fails a wait for a probe early if the instance can no longer respond.</summary>
    protected virtual void ThrowIfExited() { }

    /// <summary>Records one line of the instance's log.</summary>
    protected void AddLogLine(string line)
    {
        if (!line.Contains("\"Category\":\"LockService.Audit\"", StringComparison.Ordinal))
        {
            _log.Enqueue(line);
            return;
        }

        _audit.Enqueue(line);
        if (_audit.Count > MaxAuditLines)
        {
            _audit.TryDequeue(out _);
        }
    }

    private async Task<bool> ProbeAsync(string path)
    {
        ThrowIfExited();
        try
        {
            using HttpResponseMessage response = await Http.GetAsync(new Uri(path, UriKind.Relative));
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            // A refused connection costs the test process several exceptions, which would compete with the starting service for CPU.
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
            return false;
        }
    }
}
