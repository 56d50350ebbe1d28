using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Locks;

/// <summary>Registers the components of locks.</summary>
internal static class LockRegistration
{
    internal static void AddLocks(this IServiceCollection services) => services.AddRecipe<LockRecipe>();
}
