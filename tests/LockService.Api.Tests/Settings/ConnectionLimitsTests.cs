using LockService.Api.Settings;
using Xunit;

namespace LockService.Api.Tests.Settings;

/// <summary>How the limits on connections and waiters follow the limit on open files.</summary>
public sealed class ConnectionLimitsTests
{
    [Theory]
    [InlineData(10_000, int.MaxValue, 10_000, 1000, 10_000)]
    [InlineData(10_000, 11_424, 10_000, 1000, 10_000)]
    [InlineData(10_000, 4096, 2754, 918, 2065)]
    [InlineData(10_000, 1024, 450, 150, 337)]
    [InlineData(10_000, 256, 48, 16, 36)]
    [InlineData(100, 1024, 100, 500, 10_000)]
    public void Limits_fit_the_open_files(int setting, int openFiles, int connections, int pending, int waiters)
    {
        var limits = new ConnectionLimits(new ServerOptions { MaxConnections = setting }, openFiles);

        Assert.Equal((connections, pending, waiters), (limits.MaxConnections, limits.MinPending, limits.MaxWaiters));
    }

    [Theory]
    [InlineData(256, 64)]
    [InlineData(1024, 64)]
    [InlineData(11_424, 64)]
    [InlineData(20_000, 8640)]
    [InlineData(int.MaxValue, 10_064)]
    public void Burst_of_new_connections_may_use_the_spare_files(int openFiles, int uncounted) =>
        Assert.Equal(uncounted, new ConnectionLimits(new ServerOptions(), openFiles).MaxUncounted);
}
