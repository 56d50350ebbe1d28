using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>A service whose metrics, traces and logs the tests collect.</summary>
public sealed class MeasuredService : IAsyncLifetime
{
    private StandaloneService _service = null!;

    internal OtlpReceiver Receiver { get; private set; } = null!;

    internal Caller Caller => _service.Caller;

    internal ServiceProcess Instance => _service.Process;

    internal Uri Address => _service.Process.Address;

    public async ValueTask InitializeAsync()
    {
        Receiver = await OtlpReceiver.StartAsync();
        _service = await StandaloneService.StartAsync(
            Receiver.Environment,
            ["SweepIntervalMs=1000", "MetricNames=locks/listed,locks/team/*,queues/listed"]
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        await Receiver.DisposeAsync();
    }
}

[CollectionDefinition(Name)]
public sealed class SharedMeasuredService : ICollectionFixture<MeasuredService>
{
    public const string Name = "measured service";
}
