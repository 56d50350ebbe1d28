using LockService.Store.Sweeping;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Preview.Once;

/// <summary>Registers the components of values that are computed once.</summary>
internal static class OnceRegistration
{
    internal static void AddOnce(this IServiceCollection services)
    {
        services.AddRecipe<OnceRecipe>();
        services.AddSingleton<OnceValues>();
        services.AddSweep<OnceRecipe>("the values", once => once.SweepAsync);
    }
}
