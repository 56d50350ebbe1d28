using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using LockService.Testing;

namespace LockService.Verification.Tests.Faults.Clusters;

/// <summary>
/// One instance of the service, with a link to each ZooKeeper server and a link from its clients. The links and their ports stay the same
/// when the process is restarted.
/// </summary>
internal sealed partial class Instance : IAsyncDisposable
{
    /// <summary>
    /// The ZooKeeper session timeout in fault runs. It is short enough for a fault of a few seconds to expire the session.
    /// </summary>
    internal const int ShortSessionTimeoutMs = 4_000;

    private readonly ConcurrentQueue<string> _bugs = new();
    private ServiceProcess? _process;

    /// <param name="number">The instance's zero-based index.</param>
    /// <param name="executable">The service's executable.</param>
    /// <param name="servers">The ZooKeeper servers' client ports.</param>
    internal Instance(int number, string executable, IEnumerable<int> servers)
    {
        Number = number;
        Executable = executable;
        ToZooKeeper = [.. servers.Select(port => new Link(port))];
        Front = new Link(1);
        var address = new Uri($"http://127.0.0.1:{Front.Port}");
        Http = NewClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1000, ConnectTimeout = TimeSpan.FromSeconds(5) }, address);
    }

    internal int Number { get; }

    /// <summary>The service's executable. A change takes effect when the process next starts.</summary>
    internal string Executable { get; set; }

    /// <summary>The environment variables that make this instance host the embedded store. Empty if it does not host the store.</summary>
    internal string[] Embedded { get; set; } = [];

    /// <summary>Additional command-line settings. A change takes effect when the process next starts.</summary>
    internal string[] Settings { get; set; } = [];

    /// <summary>The ZooKeeper session timeout that the process requests. A change takes effect when the process next starts.</summary>
    internal int SessionTimeoutMs { get; set; } = ShortSessionTimeoutMs;

    /// <summary>The link from clients to this instance.</summary>
    internal Link Front { get; }

    /// <summary>The links from this instance to the ZooKeeper servers, in server order.</summary>
    internal IReadOnlyList<Link> ToZooKeeper { get; }

    /// <summary>An HTTP client that connects through <see cref="Front"/>, with a timeout of one minute.</summary>
    internal HttpClient Http { get; }

    /// <summary>The current process, or null while the instance is down.</summary>
    internal ServiceProcess? Process => Volatile.Read(ref _process);

    /// <summary>The log lines in which the current process or an earlier one reports a bug.</summary>
    internal IEnumerable<string> Bugs => _bugs.Concat(BugsOf(Process));

    /// <summary>Starts the process and waits until it responds. It may not be ready yet.</summary>
    /// <param name="environment">Additional environment variables, as <c>NAME=value</c>.</param>
    internal async Task StartAsync(IEnumerable<string>? environment = null)
    {
        string servers = Embedded.Length > 0 ? "" : string.Join(',', ToZooKeeper.Select(link => $"127.0.0.1:{link.Port}"));
        string[] settings = [$"--LockService:SessionTimeoutMs={SessionTimeoutMs}", "--LockService:DrainDelayMs=0", .. Settings];

        // With the smallest pages, even a few waiters create and delete pages all the time.
        ServiceProcess process = await ServiceProcess.StartAsync(
            Executable,
            servers,
            ["TEST_LOCKSERVICE_PAGE_ENTRIES=2", .. Embedded, .. environment ?? []],
            settings
        );
        Front.Retarget(process.Address.Port);
        Front.Open();
        Volatile.Write(ref _process, process);
    }

    /// <summary>Resets the connections to the ZooKeeper servers that are not allowed, and refuses new ones until the links are healed.</summary>
    /// <param name="isAllowed">Whether the instance may use the server with this zero-based index.</param>
    internal void UseOnly(Func<int, bool> isAllowed)
    {
        foreach (Link link in ToZooKeeper.Where((_, server) => !isAllowed(server)))
        {
            link.Refuse();
            link.Cut();
        }
    }

    /// <summary>The number of times that the process was killed.</summary>
    internal int Kills { get; private set; }

    /// <summary>Kills the process with SIGKILL.</summary>
    internal Task KillAsync() =>
        EndAsync(process =>
        {
            Kills++;
            return process.KillAsync();
        });

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    internal Task ShutDownAsync() =>
        EndAsync(async process =>
        {
            await process.TerminateAsync();
            try
            {
                await Eventually.CompletesAsync("the instance shuts down", process.Exited);
            }
            catch (TimeoutException e)
            {
                throw new TimeoutException($"{e.Message}\n{process.LogTail()}", e);
            }
        });

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await EndAsync(_ => Task.CompletedTask);
        Front.Dispose();
        foreach (Link link in ToZooKeeper)
        {
            link.Dispose();
        }
    }

    private static HttpClient NewClient(HttpMessageHandler handler, Uri address) =>
        new(handler) { BaseAddress = address, Timeout = TimeSpan.FromSeconds(60) };

    private static string[] BugsOf(ServiceProcess? process) => [.. BugEntry().Matches(process?.Log ?? "").Select(entry => entry.Value)];

    /// <summary>Matches the log entry of a bug, and the next line, on which a text log has the exception.</summary>
    [GeneratedRegex(
        @"^.*(Background work hit a bug|A batch could not be settled|An invariant of the service is violated|lost acknowledged writes).*\n?.*",
        RegexOptions.Multiline
    )]
    private static partial Regex BugEntry();

    private async Task EndAsync(Func<ServiceProcess, Task> end)
    {
        if (Interlocked.Exchange(ref _process, null) is { } process)
        {
            Front.Close();
            await using (process)
            {
                await end(process);
                Array.ForEach(BugsOf(process), _bugs.Enqueue);
            }
        }
    }
}
