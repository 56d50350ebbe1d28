using LockService.Api.Preview.Configuration;
using LockService.Api.Preview.Groups;
using LockService.Api.Preview.Once;
using LockService.Api.Preview.RateLimits;
using LockService.Api.Preview.Transactions;

namespace LockService.Api.Preview;

/// <summary>The routes of the preview features.</summary>
internal static class PreviewEndpoints
{
    internal static void MapPreview(this IEndpointRouteBuilder routes)
    {
        routes.MapGroups();
        routes.MapConfig();
        routes.MapOnce();
        routes.MapRateLimits();
        routes.MapTransactions();
    }
}
