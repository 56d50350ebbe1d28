using System.Net.NetworkInformation;
using LockService.Testing;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

public sealed class FreePortTests
{
    /// <summary>A reservation outside the range could take a fixed port of another program, such as Consul's 8301.</summary>
    [Fact]
    public void Ports_are_distinct_and_their_reservations_stay_within_the_range()
    {
        int[] before = UdpPorts();

        int[] ports = [.. Enumerable.Range(0, 20).Select(_ => FreePort.Next())];

        Assert.Distinct(ports);
        Assert.True(
            UdpPorts().Except(before).Count(port => port is >= FreePort.First and < FreePort.First + FreePort.Count) >= ports.Length
        );
    }

    private static int[] UdpPorts() =>
        [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveUdpListeners().Select(listener => listener.Port)];
}
