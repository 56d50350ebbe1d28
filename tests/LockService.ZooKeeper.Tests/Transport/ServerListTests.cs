using System.Net;
using System.Net.Sockets;
using LockService.Testing;
using LockService.ZooKeeper.Transport;
using Xunit;

namespace LockService.ZooKeeper.Tests.Transport;

public sealed class ServerListTests
{
    private static readonly IPAddress s_one = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress s_two = IPAddress.Parse("10.0.0.2");

    [Fact]
    public void All_addresses_of_a_host_are_tried_before_the_next_host()
    {
        ServerList servers = Servers("a:1,b:2", _ => [s_one, s_two]);

        (ServerAddress Server, bool Ended)[] round = [Next(servers), Next(servers), Next(servers), Next(servers)];

        Assert.Equal(["a", "b"], round.Select(next => next.Server.Host).Distinct().Order());
        Assert.Equal(round[0].Server.Host, round[1].Server.Host);
        Assert.Equal([s_one, s_two, s_one, s_two], round.Select(next => next.Server.EndPoint.Address));
        Assert.Equal([false, false, false, true], round.Select(next => next.Ended));
    }

    [Fact]
    public void Next_returns_only_the_new_servers_after_Replace()
    {
        ServerList servers = Servers("a:1,b:2", _ => [s_one, s_two]);
        Next(servers);

        servers.Replace(ConnectString.Parse("c:3").Servers);

        Assert.Equal(["c", "c", "c"], [Next(servers).Server.Host, Next(servers).Server.Host, Next(servers).Server.Host]);
        Assert.Equal(1, servers.Count);
    }

    [Fact]
    public void Host_name_is_resolved_again_in_every_round()
    {
        var responses = new Queue<IPAddress>([s_one, s_two]);
        ServerList servers = Servers("a:1", _ => [responses.Dequeue()]);

        Assert.Equal(s_one, Next(servers).Server.EndPoint.Address);
        Assert.Equal(s_two, Next(servers).Server.EndPoint.Address);
    }

    [Fact]
    public void DNS_failure_falls_back_to_the_last_known_addresses()
    {
        bool fails = false;
        ServerList servers = Servers("a:1", _ => fails ? throw new SocketException((int)SocketError.TryAgain) : [s_one]);
        Next(servers);

        fails = true;

        Assert.Equal(s_one, Next(servers).Server.EndPoint.Address);
    }

    [Fact]
    public async Task Hanging_DNS_lookup_times_out()
    {
        // Not disposed of, because a lookup's thread may start after the test has ended.
        var release = new ManualResetEventSlim();
        bool hangs = false;
        ServerList servers = ImpatientServers("a:1", _ =>
        {
            if (hangs)
            {
                release.Wait();
            }

            return [s_one];
        });
        await Eventually.TrueAsync("the address is known", () => Record.Exception(() => Next(servers)) is null);

        hangs = true;

        Assert.Equal(s_one, Next(servers).Server.EndPoint.Address);
        SocketException failure = Assert.Throws<SocketException>(() => Next(ImpatientServers("b:1", _ =>
                {
                    release.Wait();
                    return [];
                })));
        Assert.Equal(SocketError.TimedOut, failure.SocketErrorCode);
        release.Set();
    }

    [Fact]
    public async Task Lookup_that_always_takes_longer_than_the_timeout_is_used_in_a_later_round()
    {
        var responses = new SemaphoreSlim(0);
        int lookups = 0;
        ServerList servers = ImpatientServers("a:1", _ =>
        {
            Interlocked.Increment(ref lookups);
            responses.Wait();
            return [s_one];
        });
        Assert.Throws<SocketException>(() => Next(servers));
        Assert.Throws<SocketException>(() => Next(servers));
        Assert.InRange(lookups, 0, 1);

        responses.Release();

        // The next lookup hangs too, so only the late response can supply the address.
        await Eventually.TrueAsync("the late response is used", () => Record.Exception(() => Next(servers)) is null);
        responses.Release();
    }

    [Fact]
    public void Unknown_host_throws_SocketException_naming_the_host()
    {
        ServerList servers = Servers("a:1", _ => throw new SocketException((int)SocketError.HostNotFound));

        SocketException failure = Assert.Throws<SocketException>(() => Next(servers));

        Assert.Equal(SocketError.HostNotFound, failure.SocketErrorCode);
        Assert.StartsWith("a has no address: ", failure.Message, StringComparison.Ordinal);
    }

    private static ServerList Servers(string text, Func<string, IPAddress[]> system) =>
        new(ConnectString.Parse(text).Servers, new NameResolver(system, Eventually.DefaultDeadline));

    /// <summary>A list that soon stops waiting for a lookup.</summary>
    private static ServerList ImpatientServers(string text, Func<string, IPAddress[]> system) =>
        new(ConnectString.Parse(text).Servers, new NameResolver(system, TimeSpan.FromMilliseconds(200)));

    private static (ServerAddress Server, bool Ended) Next(ServerList servers)
    {
        ServerAddress next = servers.Next(out bool ended);
        return (next, ended);
    }
}
