using LockService.Store.Background;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;

namespace LockService.Recipes.Testing;

internal static class FakeLogs
{
    /// <summary>Background work without a log, for a component that is tested without an instance.</summary>
    internal static BackgroundWork UnloggedWork { get; } = new(TimeProvider.System, NullLogger<BackgroundWork>.Instance);

    /// <summary>Creates a factory whose loggers write to the collector.</summary>
    /// <param name="collector">Receives the messages.</param>
    /// <param name="category">The only category to record. Default: all.</param>
    internal static ILoggerFactory NewFactory(this FakeLogCollector collector, string? category = null) =>
        new LoggerFactory(
            [new FakeLoggerProvider(collector)],
            new LoggerFilterOptions().AddFilter<FakeLoggerProvider>((name, _) => category is null || name == category)
        );
}
