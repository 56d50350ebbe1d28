using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using LockService.Testing;

namespace LockService.Api.Tests.EndToEnd.Bridges;

/// <summary>Curator's <c>InterProcessReadWriteLock</c> or <c>InterProcessMutex</c>, in a JVM that compiles its program when it starts.</summary>
internal sealed class CuratorLocks : IBridgedClient
{
    private readonly ConcurrentDictionary<int, TaskCompletionSource<string>> _asked = new();
    private readonly bool _isMutex;
    private readonly Process _process;
    private readonly Task _reading;
    private bool _ended;

    internal CuratorLocks(string zooKeeper, bool isMutex)
    {
        _isMutex = isMutex;
        _process = Process.Start(
            new ProcessStartInfo(
                "java",
                [
                    "-Xmx128m",
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    CuratorJars.ClassPath,
                    Path.Combine(AppContext.BaseDirectory, "java", "CuratorLocks.java"),
                    zooKeeper,
                ]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        _reading = ReadAsync();
    }

    public async Task<bool> AcquireAsync(int contender, string path, bool shared) =>
        bool.Parse(await AskAsync(contender, $"{(_isMutex ? "mutex" : shared ? "read" : "write")} {path} 25"));

    public async Task ReleaseAsync(int contender) => bool.Parse(await AskAsync(contender, "release"));

    public void Kill() => _process.Kill();

    public async ValueTask DisposeAsync()
    {
        if (_ended)
        {
            return;
        }

        _ended = true;
        _process.StandardInput.Close();
        try
        {
            await Eventually.CompletesAsync("Curator ends", _process.WaitForExitAsync());
        }
        catch (TimeoutException)
        {
            _process.Kill();
        }

        await _reading;
        _process.Dispose();
    }

    /// <summary>Sends a command to the JVM. The first response also waits for the JVM to start.</summary>
    private async Task<string> AskAsync(int contender, string request)
    {
        var answered = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked[contender] = answered;
        string line = string.Create(CultureInfo.InvariantCulture, $"{contender} {request}");
        lock (_asked)
        {
            _process.StandardInput.WriteLine(line);
            _process.StandardInput.Flush();
        }

        return await Eventually.CompletesAsync($"Curator responds to '{line}'", answered.Task, TimeSpan.FromSeconds(60));
    }

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            string[] words = line.Split(' ', 2);
            _asked[int.Parse(words[0], CultureInfo.InvariantCulture)].TrySetResult(words[1]);
        }

        foreach (TaskCompletionSource<string> waiting in _asked.Values)
        {
            waiting.TrySetException(
                new InvalidOperationException(
                    "The JVM has ended; are Debian's packages libcurator-recipes-java and default-jdk-headless installed?"
                )
            );
        }
    }
}
