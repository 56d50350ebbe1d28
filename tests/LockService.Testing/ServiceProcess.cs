using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;

namespace LockService.Testing;

/// <summary>
/// The service in a process of its own, for tests that kill or signal it, or that depend on its environment, heap limit or standard output.
/// The process exits with the test process, even if that crashes (see <see cref="StartWatchdog"/>). Only the methods that send signals need
/// Unix.
/// </summary>
public sealed class ServiceProcess : TestService
{
    private readonly Process _process;
    private readonly Channel<long> _allocatedBytes = Channel.CreateUnbounded<long>();

    private ServiceProcess(string executable, IEnumerable<string> environment, IEnumerable<string> settings, Uri? secure)
    {
        string urls = secure is null ? Address.ToString() : $"{Address};{secure}";
        ProcessStartInfo start = StartInfo(executable, environment, ["--urls", urls, .. settings]);
        start.RedirectStandardInput = true;
        start.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;
        _process = Process.Start(start)!;
        ProcessId = _process.Id;
        Exited = WaitForExitAsync(IsNative(executable) ? StartWatchdog() : null);
    }

    /// <summary>The executable of the ordinary build, which is copied next to the tests that reference the service.</summary>
    public static string JitExecutable { get; } =
        Path.Combine(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "LockService.Api.exe" : "LockService.Api");

    /// <summary>
    /// The executable under test: <c>LOCKSERVICE_TEST_SERVICE</c>, which <c>tests/run.sh</c> sets to the native executable, or else
    /// <see cref="JitExecutable"/>.
    /// </summary>
    public static string Executable { get; } = Environment.GetEnvironmentVariable("LOCKSERVICE_TEST_SERVICE") ?? JitExecutable;

    /// <summary>The operating system's id of the process.</summary>
    public int ProcessId { get; }

    /// <summary>Completes with the exit code once all output has been read. After a fatal signal the code is 128 plus the signal's number.</summary>
    public Task<int> Exited { get; }

    /// <summary>Starts the service and waits until it responds. It may not be ready yet.</summary>
    /// <param name="executable">The service's executable.</param>
    /// <param name="zooKeeper">The connect string, or empty for the embedded store.</param>
    /// <param name="settings">Command-line arguments, such as <c>--LockService:SessionTimeoutMs=4000</c>.</param>
    public static Task<ServiceProcess> StartAsync(string executable, string zooKeeper, params string[] settings) =>
        StartAsync(executable, zooKeeper, [], settings);

    /// <summary>Starts the service and waits until it responds. It may not be ready yet.</summary>
    /// <param name="executable">The service's executable.</param>
    /// <param name="zooKeeper">The connect string, or empty for the embedded store.</param>
    /// <param name="environment">Variables as <c>NAME=value</c>, optionally followed by a wrapper command that executes the service.</param>
    /// <param name="settings">Command-line arguments.</param>
    /// <param name="secure">An additional HTTPS address to listen on.</param>
    public static async Task<ServiceProcess> StartAsync(
        string executable,
        string zooKeeper,
        IEnumerable<string> environment,
        IEnumerable<string> settings,
        Uri? secure = null
    )
    {
        var service = new ServiceProcess(executable, environment, [$"--LockService:ZooKeeper={zooKeeper}", .. settings], secure);
        try
        {
            await service.LiveAsync();
            return service;
        }
        catch (Exception e)
        {
            await service.DisposeAsync();
            throw new InvalidOperationException($"The service did not start: {e.Message}\n{service.LogTail()}", e);
        }
    }

    /// <summary>
    /// Starts <see cref="Executable"/> with <see cref="TestService.PatientStoreDeadlineMs"/> and waits until it responds. It may not be
    /// ready yet. Tests of outages, failover and the documented defaults use <c>StartAsync</c>, which keeps the service's own deadline.
    /// </summary>
    /// <param name="zooKeeper">The connect string, or empty for the embedded store.</param>
    /// <param name="settings">Command-line arguments, which may set another deadline.</param>
    public static Task<ServiceProcess> StartPatientAsync(string zooKeeper, params string[] settings) =>
        StartPatientAsync(zooKeeper, [], settings);

    /// <summary>Like <see cref="StartPatientAsync(string, string[])"/>, with an environment and an HTTPS address.</summary>
    /// <param name="zooKeeper">The connect string, or empty for the embedded store.</param>
    /// <param name="environment">Variables as <c>NAME=value</c>, optionally followed by a wrapper command.</param>
    /// <param name="settings">Command-line arguments, which may set another deadline.</param>
    /// <param name="secure">An additional HTTPS address to listen on.</param>
    public static Task<ServiceProcess> StartPatientAsync(
        string zooKeeper,
        IEnumerable<string> environment,
        IEnumerable<string> settings,
        Uri? secure = null
    )
    {
        string[] arguments = [$"--LockService:StoreDeadlineMs={PatientStoreDeadlineMs}", .. settings];
        return StartAsync(Executable, zooKeeper, environment, arguments, secure);
    }

    /// <summary>
    /// Describes a process of the service. The native executable starts as an <see cref="OrdinaryUser"/>. The ordinary build does not,
    /// because it is not released, and its tests may need nothing but the SDK.
    /// </summary>
    /// <param name="executable">The service's executable.</param>
    /// <param name="environment">Variables as <c>NAME=value</c>, optionally followed by a wrapper command.</param>
    /// <param name="arguments">Command-line arguments.</param>
    public static ProcessStartInfo StartInfo(string executable, IEnumerable<string> environment, IEnumerable<string> arguments) =>
        ChildProcess.StartInfo([.. IsNative(executable) ? OrdinaryUser.Around(environment) : environment, executable, .. arguments]);

    /// <summary>Removes the tests' own variables, which the service would reject as misspelled settings.</summary>
    public static void HideTestVariables(ProcessStartInfo start)
    {
        string[] names = [.. start.Environment.Keys.Where(name => name.StartsWith("LOCKSERVICE_", StringComparison.OrdinalIgnoreCase))];
        foreach (string name in names)
        {
            start.Environment.Remove(name);
        }
    }

    /// <summary>Returns the exact number of bytes that the service has allocated so far. Only <see cref="JitExecutable"/> reports it.</summary>
    public async Task<long> AllocatedBytesAsync()
    {
        await _process.StandardInput.WriteAsync('?');
        Task<long> reported = _allocatedBytes.Reader.ReadAsync().AsTask();
        await Eventually.CompletesAsync("the service has reported its allocated bytes", reported);
        return await reported;
    }

    /// <summary>Kills the process, as a crash would.</summary>
    /// <exception cref="InvalidOperationException">The process had already exited.</exception>
    public async Task KillAsync()
    {
        ThrowIfExited();
        _process.Kill();
        await Eventually.CompletesAsync("the killed service has exited", Exited);
    }

    /// <summary>Requests a graceful shutdown with SIGTERM.</summary>
    public Task TerminateAsync() => SignalAsync("TERM");

    /// <summary>Suspends the process with SIGSTOP.</summary>
    public async Task FreezeAsync()
    {
        await SignalAsync("STOP");
        await ChildProcess.WaitUntilStoppedAsync(ProcessId);
    }

    /// <summary>Resumes a suspended process with SIGCONT.</summary>
    public Task ThawAsync() => SignalAsync("CONT");

    /// <summary>Kills the process if it is still running.</summary>
    public override async ValueTask DisposeAsync()
    {
        Http.Dispose();
        if (!Exited.IsCompleted)
        {
            _process.Kill();
        }

        await Exited;
        _process.Dispose();
    }

    /// <inheritdoc/>
    protected override void ThrowIfExited()
    {
        if (Exited.IsCompleted || _process.HasExited)
        {
            throw new InvalidOperationException($"The service, process {ProcessId}, has exited.\n{LogTail()}");
        }
    }

    /// <summary>Whether an executable of the service is a native build.</summary>
    public static bool IsNative(string executable) => !File.Exists(Path.Combine(Path.GetDirectoryName(executable)!, "LockService.Api.dll"));

    /// <summary>
    /// Starts a shell that kills the service when the pipe from the test process closes. A JIT build does that itself, on any operating
    /// system, but a native executable cannot load the <see cref="StartupHook"/>.
    /// </summary>
    private Process StartWatchdog() =>
        Process.Start(new ProcessStartInfo("sh", ["-c", "read -r _; kill -KILL $0", $"{ProcessId}"]) { RedirectStandardInput = true })!;

    private async Task<int> WaitForExitAsync(Process? watchdog)
    {
        await Task.WhenAll(ReadLogAsync(_process.StandardOutput), ReadLogAsync(_process.StandardError));
        await _process.WaitForExitAsync();
        watchdog?.Kill();
        watchdog?.Dispose();
        return _process.ExitCode;
    }

    /// <summary>Uses a thread of its own, because on Windows even an asynchronous read of a child's output blocks a thread of the pool.</summary>
    private Task ReadLogAsync(StreamReader output) =>
        Task.Factory.StartNew(
            () =>
            {
                while (output.ReadLine() is { } line)
                {
                    if (line.StartsWith(StartupHook.AllocatedBytesPrefix, StringComparison.Ordinal))
                    {
                        _allocatedBytes.Writer.TryWrite(
                            long.Parse(line[StartupHook.AllocatedBytesPrefix.Length..], CultureInfo.InvariantCulture)
                        );
                    }
                    else
                    {
                        AddLogLine(line);
                    }
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private async Task SignalAsync(string signal)
    {
        if (!await ChildProcess.TrySignalAsync(ProcessId, signal))
        {
            throw new InvalidOperationException($"Could not send SIG{signal} to the service, process {ProcessId}.\n{LogTail()}");
        }
    }
}
