using LockService.Store.Sweeping;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>Registers the components of rate limits.</summary>
internal static class RateLimitRegistration
{
    internal static void AddRateLimits(this IServiceCollection services)
    {
        services.AddRecipe<RateLimitRecipe>();
        services.AddSingleton<TokenWaits>();
        services.AddSweep<RateLimitRecipe>("the limits", limits => limits.SweepAsync);
    }
}
