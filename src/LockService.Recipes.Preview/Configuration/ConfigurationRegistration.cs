using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Store.Sweeping;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Preview.Configuration;

/// <summary>Registers the components of shared configuration.</summary>
internal static class ConfigurationRegistration
{
    internal static void AddConfiguration(this IServiceCollection services)
    {
        services.AddRecipe<ConfigurationRecipe>();
        services.AddSingleton<ConfigBodies>();
        services.AddSingleton<ConfigStore>();
        services.AddSingleton<ConfigWatches>();
        services.AddSingleton<IBindingReader, BoundKeyReader>();
        services.AddSweep<ConfigurationRecipe>("the configuration", configuration => configuration.SweepAsync);
    }
}
