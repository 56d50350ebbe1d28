using System.Net.Sockets;
using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>Three instances on three ZooKeepers, behind HAProxy with <c>deploy/haproxy.cfg</c>. Updates follow docs/operations/deployment.md.</summary>
internal sealed class BalancedCluster(ZooKeeperEnsemble ensemble) : IAsyncDisposable
{
    private static readonly string[] s_names = ["one", "two", "three"];

    private readonly List<ServiceProcess> _instances = [];
    private readonly int _adminPort = FreePort.Next();
    private Shell? _haproxy;

    internal Uri Address { get; } = new($"http://127.0.0.1:{FreePort.Next()}");

    internal async Task StartAsync(string executable)
    {
        string config = await File.ReadAllTextAsync(Repository.File("deploy/haproxy.cfg"));
        for (int i = 0; i < s_names.Length; i++)
        {
            _instances.Add(await StartInstanceAsync(executable));
            config = config.Replace($":{8081 + i}", $":{_instances[i].Address.Port}", StringComparison.Ordinal);
        }

        config =
            $"global\n  stats socket 127.0.0.1:{_adminPort} level admin\n{config.Replace(":8080", $":{Address.Port}", StringComparison.Ordinal)}";
        _haproxy = new Shell("""echo "$1" > haproxy.cfg; haproxy -W -f haproxy.cfg""", config);
        await Eventually.TrueAsync("HAProxy listens", () =>
            _haproxy.Output.Any(line => line.Contains("Loading success", StringComparison.Ordinal))
        );
        await AllAreUsedAsync();
    }

    /// <summary>HAProxy must detect the old instance's shutdown by itself. It is only given the new instance's port.</summary>
    internal async Task ReplaceInstanceAsync(int index, string executable)
    {
        ServiceProcess old = _instances[index];
        await old.TerminateAsync();
        Assert.Equal(0, await Eventually.CompletesAsync("the instance has ended", old.Exited));
        _instances[index] = await StartInstanceAsync(executable);
        await old.DisposeAsync();
        await AskHaproxyAsync($"set server lockservice/{s_names[index]} addr 127.0.0.1 port {_instances[index].Address.Port}");
        await AllAreUsedAsync();
    }

    internal async Task RestartZooKeepersAsync()
    {
        foreach (ZooKeeperServer server in (await ensemble.FollowersAsync()).Append(await ensemble.LeaderAsync()))
        {
            await server.RestartAsync();
            await ensemble.RestoreAsync();
            await Task.WhenAll(_instances.Select(instance => instance.ReadyAsync()));
            await AllAreUsedAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_haproxy?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_instances.Select(instance => instance.DisposeAsync().AsTask()));
    }

    private async Task<ServiceProcess> StartInstanceAsync(string executable)
    {
        ServiceProcess instance = await ServiceProcess.StartAsync(
            executable,
            ensemble.ConnectString,
            "--LockService:Anonymous=true",
            "--LockService:DrainDelayMs=3000"
        );
        await instance.ReadyAsync();
        return instance;
    }

    private Task AllAreUsedAsync() =>
        Eventually.TrueAsync("HAProxy uses all instances", async () =>
            (await AskHaproxyAsync("show stat"))
                .Split('\n')
                .Count(line => line.Contains(",UP,", StringComparison.Ordinal) && line.Contains("L7OK", StringComparison.Ordinal))
            == s_names.Length
        );

    private async Task<string> AskHaproxyAsync(string command)
    {
        using var admin = new TcpClient();
        await admin.ConnectAsync("127.0.0.1", _adminPort);
        await admin.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{command}\n"));
        using var response = new StreamReader(admin.GetStream());
        return await response.ReadToEndAsync();
    }
}
