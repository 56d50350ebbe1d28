using System.Text;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Store.Documents;

namespace LockService.Recipes.Preview.Tests.Configuration;

/// <summary>Writes and reads configuration values as text.</summary>
internal static class TextValues
{
    internal static Task<ConfigState?> PutAsync(
        ConfigurationRecipe config,
        string key,
        string body,
        StateCondition? condition = null,
        string? leaseId = null
    ) =>
        config.PutAsync(
            key,
            new NewConfig(Encoding.UTF8.GetBytes(body), "text/plain", "me", null) { LeaseId = leaseId },
            condition ?? StateCondition.None,
            null
        );

    internal static string? Text(ConfigValue? value) => value is null ? null : Encoding.UTF8.GetString(value.Body!.Value.Span);
}
