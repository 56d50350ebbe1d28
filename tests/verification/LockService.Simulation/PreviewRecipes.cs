using LockService.Recipes;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Preview.Transactions;

namespace LockService.Simulation;

/// <summary>Lets tests reach the previews of an instance in the same way as its stable recipes.</summary>
internal static class PreviewRecipes
{
    extension(CoordinationInstance instance)
    {
        internal GroupRecipe Groups => instance.Get<GroupRecipe>();

        internal OnceRecipe Once => instance.Get<OnceRecipe>();

        internal ConfigurationRecipe Configuration => instance.Get<ConfigurationRecipe>();

        internal RateLimitRecipe RateLimits => instance.Get<RateLimitRecipe>();

        internal TransactionRecipe Transactions => instance.Get<TransactionRecipe>();
    }
}
