using System.Diagnostics.CodeAnalysis;
using LockService.Recipes.Auditing;
using LockService.Recipes.Counters;
using LockService.Recipes.Elections;
using LockService.Recipes.Hosting;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Store;
using LockService.Store.Sessions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes;

#pragma warning disable RS0030 // This class registers the components behind ZnodeStore.

/// <summary>Puts an instance together. Each feature lists its own components and sweeps in its folder.</summary>
internal static class RecipeRegistration
{
    /// <summary>
    /// Lets a host inject a <see cref="CoordinationInstance"/> and each of its recipes, such as <see cref="LockRecipe"/>.
    /// </summary>
    /// <param name="getInstance">Creates or returns the instance. Called once.</param>
    /// <param name="addServices">The instance's <see cref="CoordinationOptions.AddServices"/>.</param>
    internal static void AddRecipes(
        this IServiceCollection host,
        Func<IServiceProvider, CoordinationInstance> getInstance,
        Action<IServiceCollection>? addServices
    )
    {
        host.AddSingleton(getInstance);
        foreach (RecipeType recipe in Components(addServices).Select(service => service.ImplementationInstance).OfType<RecipeType>())
        {
            host.AddSingleton(recipe.Type, provider => provider.GetRequiredService<CoordinationInstance>().Get(recipe.Type));
        }
    }

    /// <summary>Registers a component that the host can inject too.</summary>
    internal static void AddRecipe<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services
    )
        where T : class => services.AddSingleton<T>().AddSingleton(new RecipeType(typeof(T)));

    /// <summary>
    /// Builds the container of one instance. <see cref="ComponentLifecycle"/> decides the order in which components start.
    /// </summary>
    internal static ServiceProvider BuildContainer(
        SessionManager sessions,
        CoordinationOptions options,
        TimeProvider clock,
        ILoggerFactory logs
    )
    {
        ServiceCollection services = Components(options.AddServices);
        services.AddSingleton(sessions);
        services.AddSingleton(sessions.Background);
        services.AddSingleton(options);
        services.AddSingleton(clock);
        services.AddSingleton(logs);
        services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        return services.BuildServiceProvider();
    }

    private static ServiceCollection Components(Action<IServiceCollection>? addServices)
    {
        var services = new ServiceCollection();
        services.AddLeases();
        services.AddLocks();
        services.AddCounters();
        services.AddQueues();
        services.AddSemaphores();
        services.AddElections();
        services.AddStore();
        services.AddSingleton<InstanceMetrics>();
        services.AddSingleton<AuditEvents>();
        addServices?.Invoke(services);
        return services;
    }
}

/// <summary>Marks a component as a recipe, which a host can inject.</summary>
internal sealed record RecipeType(Type Type);
