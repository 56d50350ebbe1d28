using LockService.Client.Calls;
using LockService.Client.Configured;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Client;

/// <summary>The service's configuration as a source of a program's own, which follows every change.</summary>
public static class LockServiceConfiguration
{
    /// <summary>
    /// Adds all keys that begin with the prefix, without it. Colons and dots in their names make sections. JSON becomes sections, too; any other text is one value. A
    /// change is there within a moment: read it with <c>IOptionsMonitor</c>. While the service is away, what was read last stays.
    /// </summary>
    /// <param name="builder">The program's configuration.</param>
    /// <param name="prefix">What the keys begin with, such as <c>shop.</c>.</param>
    /// <param name="options">Where the service is.</param>
    /// <param name="optional">Whether the program starts without these values if the service is away. It gets them once the service is back.</param>
    /// <param name="savedTo">
    /// A file that keeps the last values. If the service is away when the program starts, it begins with these. Only the file's owner can read it. Default: null, for none.
    /// </param>
    /// <param name="onError">
    /// Hears what goes wrong while the program goes on: values that cannot be read, and listeners to changes that fail. Default: null, for the standard error, since a
    /// program has no logs yet when it reads its configuration.
    /// </param>
    /// <exception cref="LockServiceException">When it is built: the service refuses, or is away for too long.</exception>
    public static IConfigurationBuilder AddLockService(
        this IConfigurationBuilder builder,
        string prefix,
        LockServiceOptions? options = null,
        bool optional = false,
        string? savedTo = null,
        Action<Exception>? onError = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new ServiceSource(prefix, options ?? new LockServiceOptions(), optional, savedTo, onError ?? WriteError));
    }

    private static void WriteError(Exception failure) => Console.Error.WriteLine($"Configuration of LockService: {failure.Message}");

    private sealed class ServiceSource(string prefix, LockServiceOptions options, bool optional, string? savedTo, Action<Exception> onError)
        : IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder)
        {
            options.ThrowIfInvalid();
            var calls = new ServiceCaller(options, TimeProvider.System, NullLogger.Instance);
            return new FollowedKeys(calls, prefix, optional, savedTo is null ? null : new SavedKeys(savedTo), onError);
        }
    }
}
