using LockService.Client.Calls;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace LockService.Client;

/// <summary>Registers the client with dependency injection.</summary>
public static class LockServiceRegistration
{
    /// <summary>The client's name in <see cref="IHttpClientFactory"/>. Pass it to <c>AddHttpClient</c> to add message handlers.</summary>
    public const string HttpClientName = "LockService";

    /// <summary>
    /// Registers one <see cref="LockServiceClient"/>, its parts (<see cref="Locks"/>, <see cref="Queues"/> and so on) and the
    /// DistributedLock providers as singletons. A graceful shutdown disposes the client, which asks all work to stop.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets options. By default they come from environment variables.</param>
    public static IServiceCollection AddLockService(this IServiceCollection services, Action<LockServiceOptions>? configure = null)
    {
        services.AddOptions<LockServiceOptions>().Configure(configure ?? (_ => { }));
        // The handler lives as long as the client and recycles its own connections. Request logging is off, because renewals would flood
        // the log.
        services
            .AddHttpClient(HttpClientName)
            .ConfigurePrimaryHttpMessageHandler(provider => DefaultHandler.Create(OptionsOf(provider)))
            .ConfigureAdditionalHttpMessageHandlers((handlers, _) => RemoveResilienceHandlers(handlers))
            .SetHandlerLifetime(Timeout.InfiniteTimeSpan)
            .RemoveAllLoggers();
        services.TryAddSingleton(NewClient);
        AddPart(services, client => client.Locks);
        AddPart(services, client => client.Semaphores);
        AddPart(services, client => client.Elections);
        AddPart(services, client => client.Groups);
        AddPart(services, client => client.Queues);
        AddPart(services, client => client.Counters);
        AddPart(services, client => client.RateLimits);
        AddPart(services, client => client.Once);
        AddPart(services, client => client.Configuration);
        AddPart(services, client => client.Transactions);
        AddPart(services, client => new DistributedLockProvider(client));
        AddPart<IDistributedLockProvider>(services, client => new DistributedLockProvider(client));
        AddPart<IDistributedReaderWriterLockProvider>(services, client => new DistributedLockProvider(client));
        AddPart<IDistributedSemaphoreProvider>(services, client => new DistributedLockProvider(client));
        return services;
    }

    /// <summary>
    /// Removes the Polly handlers that <c>ConfigureHttpClientDefaults</c> adds to every client, as Aspire's service defaults do. Their
    /// timeouts would cut every long poll, their circuit breaker would block renewals, and their retries would repeat the client's own.
    /// They are recognized by their assembly's name, so that this package does not depend on Polly.
    /// </summary>
    private static void RemoveResilienceHandlers(IList<DelegatingHandler> handlers)
    {
        foreach (DelegatingHandler handler in handlers.ToArray())
        {
            if (handler.GetType().Assembly.GetName().Name is "Microsoft.Extensions.Http.Resilience" or "Microsoft.Extensions.Http.Polly")
            {
                handlers.Remove(handler);
            }
        }
    }

    private static LockServiceOptions OptionsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<LockServiceOptions>>().Value;

    private static void AddPart<T>(IServiceCollection services, Func<LockServiceClient, T> part)
        where T : class => services.TryAddSingleton(provider => part(provider.GetRequiredService<LockServiceClient>()));

    private static LockServiceClient NewClient(IServiceProvider provider)
    {
        LockServiceOptions options = OptionsOf(provider);
        HttpMessageHandler handler = options.Handler
            ?? provider.GetRequiredService<IHttpMessageHandlerFactory>().CreateHandler(HttpClientName);
        return new LockServiceClient(options with { Handler = handler }, provider.GetService<ILogger<LockServiceClient>>());
    }
}
