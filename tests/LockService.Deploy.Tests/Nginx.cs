using System.Net.Sockets;
using LockService.Testing;

namespace LockService.Deploy.Tests;

/// <summary>An nginx process that runs <c>deploy/nginx.conf</c> with only the ports changed.</summary>
internal sealed class Nginx : IAsyncDisposable
{
    private const string Script = """
        echo "$1" > lockservice.conf
        {
          echo 'daemon off; master_process off; pid nginx.pid; error_log stderr; events {} http { include lockservice.conf;'
          printf '%s_temp_path .;\n' client_body proxy fastcgi uwsgi scgi
          echo '}'
        } > nginx.conf
        nginx -e stderr -p "$PWD" -c nginx.conf
        """;

    private readonly Shell _shell;

    private Nginx(string configuration, int port)
    {
        _shell = new Shell(Script, configuration);
        Http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}"), Timeout = TimeSpan.FromMinutes(5) };
    }

    /// <summary>A client whose requests go through nginx.</summary>
    internal HttpClient Http { get; }

    /// <summary>Starts nginx in front of the three given ports and waits until it listens.</summary>
    internal static async Task<Nginx> StartAsync(int first, int second, int third)
    {
        int port = FreePort.Next();
        string configuration = (await File.ReadAllTextAsync(Repository.File("deploy/nginx.conf")))
            .Replace(":8080", $":{port}", StringComparison.Ordinal)
            .Replace(":8081", $":{first}", StringComparison.Ordinal)
            .Replace(":8082", $":{second}", StringComparison.Ordinal)
            .Replace(":8083", $":{third}", StringComparison.Ordinal);
        var nginx = new Nginx(configuration, port);
        try
        {
            await Eventually.TrueAsync("nginx listens", () => IsListeningAsync(port));
            return nginx;
        }
        catch (Exception e)
        {
            string output = string.Join('\n', nginx._shell.Output);
            await nginx.DisposeAsync();
            throw new InvalidOperationException($"nginx did not start:\n{output}", e);
        }
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        return _shell.DisposeAsync();
    }

    private static async Task<bool> IsListeningAsync(int port)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
