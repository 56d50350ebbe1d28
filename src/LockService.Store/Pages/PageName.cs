using System.Globalization;

namespace LockService.Store.Pages;

/// <summary>Identifies a page by its list's <see cref="PageIndex.Id"/> and its number.</summary>
internal readonly record struct PageName(string List, long Number)
{
    private const string Prefix = "/page-";

    internal static bool IsPageOf(string document, string path) => path.StartsWith(document + Prefix, StringComparison.Ordinal);

    internal string PathIn(string document) => string.Create(CultureInfo.InvariantCulture, $"{document}{Prefix}{List}-{Number}");
}
