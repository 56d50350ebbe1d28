using LockService.Recipes.Preview.Bridges;
using LockService.Store;

namespace LockService.Recipes.Preview;

/// <summary>The settings that only previews use.</summary>
internal sealed record PreviewOptions
{
    /// <summary>
    /// The locks that are shared with Curator or kazoo clients. The first entry that matches a name applies. Their parent znodes must be
    /// outside <see cref="CoordinationOptions.Root"/>. Default none.
    /// </summary>
    public IReadOnlyList<BridgeOptions> Bridges { get; init; } = [];
}
