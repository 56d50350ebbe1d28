using Xunit;

namespace LockService.EmbeddedStore.Tests;

public sealed class EmbeddedStoreOptionsTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(256, 85)]
    [InlineData(24_576, 8_192)]
    [InlineData(1_000_000, 16_384)]
    public void Default_MaxBytes_is_a_third_of_available_memory_clamped_to_its_range(long availableMebibytes, long expectedMebibytes) =>
        Assert.Equal(expectedMebibytes << 20, EmbeddedStoreOptions.DefaultMaxBytes(availableMebibytes << 20));
}
