using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace LockService.Testing;

/// <summary>
/// The service as a process of its own, the way it is deployed, on a port of its own. It ends with the test process, however that ends:
/// a shell watches over it and kills it when the pipe from the test process closes.
/// </summary>
public sealed class ServiceProcess : IAsyncDisposable
{
    /// <summary>Prints the service's process id, then waits for the end of the pipe, and kills what is left of it.</summary>
    private const string Watchdog = """
        exec 3<&0 2>/dev/null
        "$@" </dev/null 3<&- 2>&1 &
        service=$!
        echo $service
        { read -r _; kill -9 $service; } <&3 >/dev/null 2>&1 &
        wait $service
        """;

    /// <summary>How many lines of the audit are kept: there is one for each change.</summary>
    private const int MaxAudited = 1000;

    private readonly ConcurrentQueue<string> _log = new();
    private readonly ConcurrentQueue<string> _audit = new();
    private readonly Process _process;
    private readonly Task<int> _exited;

    private ServiceProcess(Process process, Uri address, int processId)
    {
        _process = process;
        _exited = FollowAsync();
        Address = address;
        ProcessId = processId;
        Http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1000 })
        {
            BaseAddress = address,
            Timeout = TimeSpan.FromMinutes(12),
        };
    }

    /// <summary>
    /// The service's assembly, which the build puts beside the tests that reference it. <c>LOCKSERVICE_TEST_SERVICE</c> names another one: most of what a
    /// service does in a test is to start, which takes half the time if it was compiled ahead.
    /// </summary>
    public static string BuiltAssembly { get; } =
        Environment.GetEnvironmentVariable("LOCKSERVICE_TEST_SERVICE") ?? Path.Combine(AppContext.BaseDirectory, "LockService.Api.dll");

    /// <summary>Where it listens.</summary>
    public Uri Address { get; }

    /// <summary>The service's own process id.</summary>
    public int ProcessId { get; }

    /// <summary>A client for <see cref="Address"/>.</summary>
    public HttpClient Http { get; }

    /// <summary>Completes with the exit code; 128 + the signal's number after a signal.</summary>
    public Task<int> Exited => _exited;

    /// <summary>Starts the service and waits until it answers; not until it is ready.</summary>
    /// <param name="assembly">The service's assembly.</param>
    /// <param name="zooKeeper">The connect string; empty for a service that keeps its state itself.</param>
    /// <param name="settings">More settings, such as <c>--LockService:SessionTimeoutMs=4000</c>.</param>
    public static Task<ServiceProcess> StartAsync(string assembly, string zooKeeper, params string[] settings) =>
        StartAsync(assembly, zooKeeper, [], settings);

    /// <summary>Starts the service and waits until it answers; not until it is ready.</summary>
    /// <param name="assembly">The service's assembly.</param>
    /// <param name="zooKeeper">The connect string; empty for a service that keeps its state itself.</param>
    /// <param name="environment">Variables of its environment, such as <c>LD_PRELOAD=...</c>, and then a command that runs it, if any; the shell that watches over it does not get them.</param>
    /// <param name="settings">More settings.</param>
    /// <param name="secure">Where it is to listen for https besides; null for nowhere.</param>
    public static async Task<ServiceProcess> StartAsync(
        string assembly,
        string zooKeeper,
        IEnumerable<string> environment,
        IEnumerable<string> settings,
        Uri? secure = null
    )
    {
        var address = new Uri($"http://127.0.0.1:{FreePort.Next()}");
        string[] command =
        [
            "-c",
            Watchdog,
            "watchdog",
            "env",
            .. environment,
            "dotnet",
            assembly,
            "--urls",
            secure is null ? address.ToString() : $"{address};{secure}",
            $"--LockService:ZooKeeper={zooKeeper}",
            .. settings,
        ];
        var start = new ProcessStartInfo("sh", command) { RedirectStandardInput = true, RedirectStandardOutput = true };
        HideTestVariables(start);
        Process process = Process.Start(start)!;
        int processId = int.Parse((await process.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        var service = new ServiceProcess(process, address, processId);
        try
        {
            await Eventually.TrueAsync(
                "the service answers",
                () => service.StatusIsAsync("/livez", HttpStatusCode.OK),
                TimeSpan.FromSeconds(60)
            );
            return service;
        }
        catch (Exception e)
        {
            await service.DisposeAsync();
            throw new InvalidOperationException($"The service did not start: {e.Message}\n{service.LogTail()}", e);
        }
    }

    /// <summary>Keeps the settings of the tests from a service, which would take them for misspelt ones of its own, and that the tests may run in a container.</summary>
    public static void HideTestVariables(ProcessStartInfo start)
    {
        start.Environment.Remove("DOTNET_RUNNING_IN_CONTAINER");
        foreach (
            string name in start
                .Environment.Keys.Where(name => name.StartsWith("LOCKSERVICE_", StringComparison.OrdinalIgnoreCase))
                .ToArray()
        )
        {
            start.Environment.Remove(name);
        }
    }

    /// <summary>Waits until the service is ready.</summary>
    public Task ReadyAsync() =>
        Eventually.TrueAsync("the service is ready", () => StatusIsAsync("/readyz", HttpStatusCode.OK), TimeSpan.FromSeconds(60));

    /// <summary>Ends the process like a crash would.</summary>
    public async Task KillAsync()
    {
        await SignalAsync("KILL");
        await Eventually.CompletesAsync("the killed service is gone", Exited);
    }

    /// <summary>Asks the process to shut down.</summary>
    public Task TerminateAsync() => SignalAsync("TERM");

    /// <summary>Stops the process without ending it.</summary>
    public Task FreezeAsync() => SignalAsync("STOP");

    /// <summary>Lets a frozen process go on.</summary>
    public Task ThawAsync() => SignalAsync("CONT");

    /// <summary>All that it printed, and the last lines of its audit.</summary>
    public string Log => string.Join('\n', _log.Concat(_audit));

    /// <summary>The last lines of what it printed, without those of its audit.</summary>
    public string LogTail() => string.Join('\n', _log.TakeLast(40));

    /// <summary>The last lines of its audit.</summary>
    public IReadOnlyList<string> AuditTail() => _audit.ToArray();

    /// <summary>The requests that those lines tell of. Others count what is missing, such as refusals of somebody who was refused very often.</summary>
    public IReadOnlyList<JsonObject> AuditedRequests() => [.. _audit.Select(line => JsonNode.Parse(line)!["State"]).OfType<JsonObject>()];

    /// <summary>Kills the process if it still runs.</summary>
    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        _process.StandardInput.Close();
        await _exited;
        _process.Dispose();
    }

    private async Task<int> FollowAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (!line.Contains("\"Category\":\"LockService.Audit\"", StringComparison.Ordinal))
            {
                _log.Enqueue(line);
                continue;
            }

            _audit.Enqueue(line);
            if (_audit.Count > MaxAudited)
            {
                _audit.TryDequeue(out _);
            }
        }

        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }

    private async Task<bool> StatusIsAsync(string path, HttpStatusCode expected)
    {
        if (_exited.IsCompleted)
        {
            throw new InvalidOperationException($"the service has ended with exit code {await _exited}");
        }

        try
        {
            using HttpResponseMessage response = await Http.GetAsync(new Uri(path, UriKind.Relative));
            return response.StatusCode == expected;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return false;
        }
    }

    private async Task SignalAsync(string signal)
    {
        using Process kill = Process.Start("sh", ["-c", "kill -$0 $1", signal, $"{ProcessId}"]);
        await kill.WaitForExitAsync();
        if (kill.ExitCode != 0)
        {
            throw new InvalidOperationException($"Signal {signal} could not be sent to the service, process {ProcessId}.\n{LogTail()}");
        }
    }
}
