using System.Diagnostics;
using System.Text.Json;
using LockService.ZooKeeper;

namespace LockService.Testing;

/// <summary>
/// Runs kazoo, the Python ZooKeeper client (Debian package <c>python3-kazoo</c>), in a child process. The process evaluates one Python
/// expression per line, with the client bound to <c>zk</c>, and prints the result as JSON.
/// </summary>
public sealed class Kazoo : IAsyncDisposable
{
    private const string Script = """
        import json, sys
        from kazoo.client import KazooClient
        from kazoo.retry import KazooRetry
        from kazoo.security import make_acl
        seen = []
        zk = KazooClient(hosts=sys.argv[1])
        zk.start(timeout=30)
        def plain(value):
            return value.decode() if isinstance(value, bytes) else [plain(v) for v in value] if isinstance(value, (list, tuple)) else value
        for line in sys.stdin:
            print(json.dumps(plain(eval(line))), flush=True)
        zk.stop()
        """;

    private readonly Process _process;
    private bool _ended;

    /// <summary>Starts the process.</summary>
    public Kazoo(ConnectString servers) =>
        _process = Process.Start(
            new ProcessStartInfo("/usr/bin/python3", ["-c", Script, servers.ToString()])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;

    /// <summary>Kills the process. Its ZooKeeper session remains until it times out.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Closes the session gracefully and waits for the process to exit.</summary>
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
            await Eventually.CompletesAsync("kazoo ends", _process.WaitForExitAsync());
        }
        catch (TimeoutException)
        {
            _process.Kill();
        }

        _process.Dispose();
    }

    /// <summary>Evaluates a Python expression.</summary>
    /// <exception cref="InvalidOperationException">The evaluation failed. Python's error is on standard error.</exception>
    public async Task<JsonElement> EvaluateAsync(string expression)
    {
        await _process.StandardInput.WriteLineAsync(expression);
        string? response = await Eventually.CompletesAsync($"kazoo evaluates {expression}", _process.StandardOutput.ReadLineAsync());
        return response is null
            ? throw new InvalidOperationException($"kazoo failed at {expression}; is Debian's package python3-kazoo installed?")
            : JsonElement.Parse(response);
    }
}
