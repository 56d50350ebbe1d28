using System.Globalization;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Checks the nemeses that rely on system tools (prlimit, strace, libfaketime) or on special server settings.</summary>
/// <remarks>The tests of nemeses that only long fault runs use are in the Long category.</remarks>
[Collection(nameof(ClusterProbe))]
[Trait("Category", "Integration")]
public sealed class ToolTests(ClusterProbe probe)
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task FullOnOne_makes_writes_to_the_transaction_log_fail()
    {
        await using ZooKeeperClient client = probe.Cluster.Client();
        int before = ErrorsOfLogWriters();
        await probe.StrikeAsync(DiskNemeses.FullOnOne, () => Eventually.TrueAsync("a log cannot be written", async () =>
            {
                await WritesAsync(client);
                return ErrorsOfLogWriters() > before;
            }));
        await Eventually.TrueAsync("the servers can be written to again", () => WritesAsync(client));
    }

    [Fact]
    public async Task SlowOnAll_delays_writes()
    {
        await using ZooKeeperClient client = probe.Cluster.Client();
        await probe.StrikeAsync(DiskNemeses.SlowOnAll, () => Eventually.TrueAsync("a write takes long", async () =>
            {
                long start = TimeProvider.System.GetTimestamp();
                await client.SetDataAsync("/", default, -1);
                return TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(0.4);
            }));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Server_clock_nemesis_shifts_the_clock_by_an_hour(int hours)
    {
        INemesis nemesis = hours > 0 ? ClockNemeses.ServerAhead : ClockNemeses.ServerBehind;
        string[] before = Lines();
        await probe.StrikeAsync(nemesis, () =>
            Eventually.TrueAsync("a server logs another hour", () => Lines().Except(before).Any(line => IsOff(LoggedAt(line), hours)))
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Instance_clock_nemesis_shifts_the_clock_by_an_hour(int hours)
    {
        INemesis nemesis = hours > 0 ? ClockNemeses.InstanceAhead : ClockNemeses.InstanceBehind;
        await probe.StrikeAsync(nemesis, () => Eventually.TrueAsync(
                "an instance reports the shifted time",
                async () =>
                {
                    foreach (Instance instance in probe.Cluster.Instances.Where(instance => instance.Process is not null))
                    {
                        try
                        {
                            using HttpResponseMessage response = await instance.Http.GetAsync(new Uri("/livez", UriKind.Relative));
                            if (IsOff(response.Headers.Date?.UtcDateTime, hours))
                            {
                                return true;
                            }
                        }
                        catch (HttpRequestException)
                        {
                            // The process is restarting.
                        }
                    }

                    return false;
                },
                TimeSpan.FromMinutes(2)
            ));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task OneConnection_makes_a_server_reject_a_second_connection()
    {
        await probe.StrikeAsync(ServerNemeses.OneConnection, () => Eventually.TrueAsync("a server has too many connections", async () =>
            {
                foreach (ZooKeeperServer server in probe.Cluster.ZooKeeper.Servers)
                {
                    using var first = new System.Net.Sockets.TcpClient();
                    try
                    {
                        // Keep this connection open, so that the next one exceeds the limit.
                        await first.ConnectAsync("127.0.0.1", server.Port);
                        await server.ModeAsync();
                    }
                    catch (System.Net.Sockets.SocketException)
                    {
                        // The process is restarting.
                    }
                }

                return Lines().Any(line => line.Contains("Too many connections from", StringComparison.Ordinal));
            }));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task RollOver_overflows_the_zxid_counter_without_restarting_a_server()
    {
        int[] processes = [.. probe.Cluster.ZooKeeper.Servers.Select(server => server.ProcessId)];
        await Eventually.TrueAsync(
            "the zxid counter has rolled over",
            async () =>
            {
                // The nemesis gives up after 20 s, so run it repeatedly. Each run continues from the zxid that the previous run reached.
                await ServerNemeses.RollOver.StrikeAsync(probe.Cluster, new Random(1), CancellationToken.None);
                return Lines().Any(line => line.Contains("rolled over", StringComparison.Ordinal));
            },
            TimeSpan.FromMinutes(3)
        );
        Assert.Equal(processes, probe.Cluster.ZooKeeper.Servers.Select(server => server.ProcessId));
        await probe.RecoveredAsync();
    }

    private static bool IsOff(DateTime? time, int hours)
    {
        TimeSpan? offset = time - TimeProvider.System.GetUtcNow().UtcDateTime;
        return offset is { } by && (by - (hours * s_hour)).Duration() < TimeSpan.FromMinutes(10);
    }

    /// <summary>The timestamp of a server log line, or null for a continuation line.</summary>
    private static DateTime? LoggedAt(string line) =>
        DateTime.TryParse(
            line.Split('[')[0],
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeLocal | DateTimeStyles.AdjustToUniversal,
            out DateTime time
        )
            ? time
            : null;

    private int ErrorsOfLogWriters() =>
        Lines().Count(line => line.Contains("java.io.IOException: File too large", StringComparison.Ordinal));

    private string[] Lines() => [.. probe.Cluster.ZooKeeper.Servers.SelectMany(server => server.Log)];

    /// <returns>False if the connection broke, which happens when a server exits because it cannot write.</returns>
    private static async Task<bool> WritesAsync(ZooKeeperClient client)
    {
        try
        {
            await client.SetDataAsync("/", default, -1);
            return true;
        }
        catch (ConnectionLossException)
        {
            return false;
        }
    }
}
