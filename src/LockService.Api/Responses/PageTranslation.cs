using LockService.Contracts;
using LockService.Store.Reads;

namespace LockService.Api.Responses;

/// <summary>Translates the parts that all pages have in common.</summary>
internal static class PageTranslation
{
    /// <summary>Returns null if there are none, so that the field is omitted.</summary>
    internal static IReadOnlyList<UnreadableReply>? UnreadableReplies<T>(this Page<T> page) =>
        page.Unreadable.Count == 0 ? null : [.. page.Unreadable.Select(resource => new UnreadableReply(resource.Name, resource.Error))];
}
