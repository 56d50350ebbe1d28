using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>Asserts that the server rejects a request with a given error code and path.</summary>
internal static class Refused
{
    internal static async Task WithAsync(ErrorCode code, string path, Task request)
    {
        RequestRejectedException refused = await Assert.ThrowsAsync<RequestRejectedException>(() => request);
        Assert.Equal(code, refused.Code);
        Assert.Contains($"'{path}'", refused.Message, StringComparison.Ordinal);
    }
}
