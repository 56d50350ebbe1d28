using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;
using LockService.Testing;

namespace LockService.Benchmarks.Curator;

/// <summary>Apache Curator's recipes, in a JVM that runs <c>CuratorRecipes.java</c>. Each client has its own ZooKeeper session.</summary>
/// <remarks>The JVM exits when its standard input closes, so it does not outlive a crashed benchmark.</remarks>
internal sealed class CuratorRecipes : RecipeDeployment
{
    /// <summary>The responses to each client.</summary>
    private readonly Channel<string>[] _responses = [.. Enumerable.Range(0, Clients).Select(_ => Channel.CreateUnbounded<string>())];
    private readonly Lock _inputGate = new();
    private readonly Process _jvm;
    private readonly Task _reading;

    /// <summary>Starts the JVM. The first calls wait until it has compiled its program and connected.</summary>
    internal CuratorRecipes(int leaderPort)
        : base("Curator", leaderPort)
    {
        string[] arguments =
        [
            "-Xmx1g",
            "-cp",
            CuratorJars.ClassPath,
            Repository.File("benchmarks/LockService.Benchmarks/Curator/CuratorRecipes.java"),
            $"127.0.0.1:{ZooKeeperPort}",
            $"{Clients}",
            $"{Permits}",
            $"{WaitMs}",
        ];
        _jvm = Process.Start(new ProcessStartInfo("java", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        _reading = ReadResponsesAsync();
    }

    /// <summary>Checks for Curator, if the command needs it.</summary>
    /// <returns>The message for the user; null if nothing is missing.</returns>
    internal static string? FindMissing(string command) =>
        command is "all" or "curator" && !File.Exists(CuratorJars.Recipes)
            ? $"'{command}' compares the service with Apache Curator, but {CuratorJars.Recipes} does not exist. Run: tests/prerequisites.sh"
            : null;

    /// <summary>Waits until the JVM has connected, and returns the versions of Curator and Java for the report.</summary>
    internal Task<string> DescribeAsync() => CallAsync(client: 0, "Describe");

    public override async ValueTask DisposeAsync()
    {
        _jvm.Kill();
        await _reading;
        _jvm.Dispose();
        await base.DisposeAsync();
    }

    protected override Task AcquireAsync(int client, Recipe recipe) => CallAsync(client, $"{recipe}");

    protected override Task ReleaseAsync(int client) => CallAsync(client, "Release");

    private async Task<string> CallAsync(int client, string command)
    {
        string response;
        try
        {
            lock (_inputGate)
            {
                _jvm.StandardInput.WriteLine($"{client} {command}");
            }

            response = await _responses[client].Reader.ReadAsync();
        }
        catch (Exception e) when (e is IOException or ChannelClosedException)
        {
            throw new InvalidOperationException("Curator's JVM has exited. Its error is printed above.", e);
        }

        return response.Split(' ', 2) is ["ok", string result]
            ? result
            : throw new InvalidOperationException($"Curator's client {client} could not run {command}: {response}");
    }

    private async Task ReadResponsesAsync()
    {
        while (await _jvm.StandardOutput.ReadLineAsync() is { } line)
        {
            if (
                line.Split(' ', 2) is [string number, string response]
                && int.TryParse(number, CultureInfo.InvariantCulture, out int client)
            )
            {
                await _responses[client].Writer.WriteAsync(response);
            }
            else
            {
                // The JVM prints its own warnings to the standard output.
                await Console.Error.WriteLineAsync(line);
            }
        }

        foreach (Channel<string> responses in _responses)
        {
            responses.Writer.Complete();
        }
    }
}
