using LockService.Client.Calls;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace LockService.Client;

/// <summary>Dependency injection.</summary>
public static class LockServiceRegistration
{
    /// <summary>The name under which <see cref="IHttpClientFactory"/> makes what sends the requests. <c>services.AddHttpClient</c> with that name adds handlers to it.</summary>
    public const string HttpClientName = "LockService";

    /// <summary>
    /// Adds one client for the whole program, and what it offers: <see cref="Locks"/>, <see cref="Semaphores"/> and so on, and the providers of <c>DistributedLock</c>. When
    /// the program ends in order, everything that it holds is given back.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="configure">Says where the service is, beside what else configures <see cref="LockServiceOptions"/>. Without all that the environment says it.</param>
    public static IServiceCollection AddLockService(this IServiceCollection services, Action<LockServiceOptions>? configure = null)
    {
        services.AddOptions<LockServiceOptions>().Configure(configure ?? (_ => { }));
        // One handler lasts as long as the client, and renews its connections itself. Renewals would fill the program's log.
        services
            .AddHttpClient(HttpClientName)
            .ConfigurePrimaryHttpMessageHandler(ServiceCaller.NewHandler)
            .SetHandlerLifetime(Timeout.InfiniteTimeSpan)
            .RemoveAllLoggers();
        services.TryAddSingleton(NewClient);
        AddPart(services, client => client.Locks);
        AddPart(services, client => client.Semaphores);
        AddPart(services, client => client.Elections);
        AddPart(services, client => client.Groups);
        AddPart(services, client => client.Barriers);
        AddPart(services, client => client.Queues);
        AddPart(services, client => client.Schedules);
        AddPart(services, client => client.Counters);
        AddPart(services, client => client.RateLimits);
        AddPart(services, client => client.Once);
        AddPart(services, client => client.Fences);
        AddPart(services, client => client.Configuration);
        AddPart(services, client => client.Transactions);
        AddPart(services, client => client.Audit);
        AddPart(services, client => new DistributedLockProvider(client));
        AddPart<IDistributedLockProvider>(services, client => new DistributedLockProvider(client));
        AddPart<IDistributedReaderWriterLockProvider>(services, client => new DistributedLockProvider(client));
        AddPart<IDistributedSemaphoreProvider>(services, client => new DistributedLockProvider(client));
        return services;
    }

    private static void AddPart<T>(IServiceCollection services, Func<LockServiceClient, T> part)
        where T : class => services.TryAddSingleton(provider => part(provider.GetRequiredService<LockServiceClient>()));

    private static LockServiceClient NewClient(IServiceProvider provider)
    {
        LockServiceOptions options = provider.GetRequiredService<IOptions<LockServiceOptions>>().Value;
        HttpMessageHandler handler = options.Handler
            ?? provider.GetRequiredService<IHttpMessageHandlerFactory>().CreateHandler(HttpClientName);
        return new LockServiceClient(options with { Handler = handler }, provider.GetService<ILogger<LockServiceClient>>());
    }
}
