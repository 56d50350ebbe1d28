using LockService.Recipes.Preview.Bridges;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Preview.Transactions;
using LockService.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace LockService.Recipes.Preview;

/// <summary>Adds the preview features to an instance.</summary>
internal static class PreviewRegistration
{
    /// <summary>
    /// Registers every preview, even those that an operator has disabled: this instance may have to end a lease that uses them. Assign this
    /// method to <see cref="CoordinationOptions.AddServices"/>.
    /// </summary>
    internal static void AddPreview(IServiceCollection services)
    {
        services.TryAddSingleton(new PreviewOptions());
        services.AddGroups();
        services.AddOnce();
        services.AddConfiguration();
        services.AddRateLimits();
        services.AddTransactions();
        services.AddBridges();
    }

    /// <summary>Like <see cref="AddPreview"/>, with other settings than the defaults.</summary>
    internal static CoordinationOptions WithPreview(this CoordinationOptions options, PreviewOptions preview) =>
        options with
        {
            AddServices = services => AddPreview(services.AddSingleton(preview)),
        };
}
