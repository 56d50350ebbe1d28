using Xunit;

namespace LockService.ZooKeeper.Tests;

public sealed class EnsemblePinTests
{
    private const string NotServing = "This ZooKeeper instance is not currently serving requests\n";

    [Theory]
    [InlineData("standalone", "standalone", true)]
    [InlineData("follower", "standalone", false)]
    [InlineData("leader", "standalone", false)]
    [InlineData("follower", "leader", true)]
    [InlineData("leader", "leader", true)]
    public void Server_is_rejected_only_if_it_has_left_the_ensemble(string firstMode, string mode, bool isAccepted)
    {
        var pin = new EnsemblePin();
        pin.Check(Srvr(firstMode));

        Assert.Equal(isAccepted, Record.Exception(() => pin.Check(Srvr(mode))) is null);
    }

    [Theory]
    [InlineData(NotServing, "not part of a quorum")]
    [InlineData("", "without a response")]
    public void Rejection_by_a_known_ensemble_does_not_suggest_TLS(string response, string reason)
    {
        var pin = new EnsemblePin();
        pin.Check(Srvr("follower"));

        string message = Assert.ThrowsAny<IOException>(() => pin.Check(response)).Message;

        Assert.Contains(reason, message, StringComparison.Ordinal);
        Assert.DoesNotContain("TLS", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Zxid: 0x1\r\nMode: observer\r\n", "observer")]
    [InlineData("READ-ONLY mode; serving only read-only clients\nMode: read-only\n", "no-quorum")]
    [InlineData(NotServing, "no-quorum")]
    [InlineData("", "unreachable")]
    [InlineData("HTTP/1.1 400 Bad Request\r\n", "unknown")]
    public void Response_to_srvr_gives_the_mode(string response, string mode) => Assert.Equal(mode, ServerModes.Parse(response).ToText());

    private static string Srvr(string mode) => $"Zxid: 0x100000002\nMode: {mode}\nNode count: 5\n";
}
