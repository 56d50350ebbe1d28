using Xunit;

namespace LockService.ZooKeeper.Tests;

public sealed class ConnectStringTests
{
    [Theory]
    [InlineData("a", "a:2181", "")]
    [InlineData("a:1", "a:1", "")]
    [InlineData("a:1/", "a:1", "")]
    [InlineData("a:1, b:2 ,c", "a:1,b:2,c:2181", "")]
    [InlineData("a:1,b/x/y", "a:1,b:2181", "/x/y")]
    [InlineData("[::1]:5", "[::1]:5", "")]
    [InlineData("[::1]/x", "[::1]:2181", "/x")]
    public void Parse_returns_the_servers_and_the_optional_chroot(string text, string servers, string chroot)
    {
        ConnectString parsed = ConnectString.Parse(text);

        Assert.Equal(servers, string.Join(',', parsed.Servers));
        Assert.Equal(chroot, parsed.Chroot);
        Assert.Equal(servers + chroot, parsed.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("/x")]
    [InlineData(",")]
    [InlineData(":2181")]
    [InlineData("a:")]
    [InlineData("a:0")]
    [InlineData("a:65536")]
    [InlineData("a:-1")]
    [InlineData("a:x")]
    [InlineData("::1")]
    [InlineData("[::1")]
    [InlineData("[::1]x")]
    [InlineData("[]:1")]
    [InlineData("a/x/")]
    [InlineData("a/x//y")]
    [InlineData("a:2181/locks,b:2181/locks")]
    [InlineData("a/,b/x")]
    [InlineData("a,b/locks,")]
    [InlineData("a/locks b/locks")]
    [InlineData("a/locks;b/locks")]
    [InlineData("a/locks:2181")]
    [InlineData("a,b/locks ")]
    [InlineData("a,b/locks # production")]
    [InlineData("\"a,b/locks\"")]
    [InlineData("'a,b/locks'")]
    public void Parse_rejects_an_invalid_connect_string(string text) => Assert.Throws<FormatException>(() => ConnectString.Parse(text));

    [Fact]
    public void Parse_rejects_a_host_name_over_the_DNS_length_limit() =>
        Assert.Throws<FormatException>(() => ConnectString.Parse(new string('a', 256)));
}
