using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts;
using LockService.Contracts.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Store;
using LockService.Store.Reads;

namespace LockService.Api.Preview.Configuration;

/// <summary>Maps the recipes' configuration types to the API's response types.</summary>
internal static class ConfigTranslation
{
    /// <summary>
    /// The maximum size of the items in a page that includes values. It leaves 1 KiB of the 4 MiB limit for the enclosing JSON.
    /// </summary>
    private const long MaxPageBytes = (4 * 1024 * 1024) - 1024;

    /// <summary>The nesting levels around a value in a list response: the response object, the items array and the item.</summary>
    private const int LevelsAround = 3;

    /// <summary>The entity tag of the key's current state, which conditional writes accept.</summary>
    internal static string EntityTag(this ConfigState state) => Preconditions.TagOf(state.Tag);

    /// <summary>The entity tag of one immutable version. Conditional writes never match it.</summary>
    internal static string EntityTagOfVersion(this ConfigState state) =>
        string.Create(CultureInfo.InvariantCulture, $"\"{state.Version}-{state.BodyName}\"");

    internal static ConfigReply ToReply(this ConfigState state) =>
        new(state.Key, state.Version, state.Size, state.ContentType, state.ModifiedAt, state.ModifiedBy, state.Comment)
        {
            LeaseBound = state.IsLeaseBound ? true : null,
        };

    /// <summary>Converts a key to a list item. If the value was read, it is included as JSON, text or Base64.</summary>
    internal static ConfigItem ToItem(this ConfigValue value)
    {
        ConfigState state = value.State;
        var item = new ConfigItem(
            state.Key,
            state.Version,
            state.Size,
            state.ContentType,
            state.ModifiedAt,
            state.ModifiedBy,
            state.Comment,
            EtagIn(state),
            Value: null,
            Text: null,
            Base64: null
        )
        {
            LeaseBound = state.IsLeaseBound ? true : null,
        };
        if (value.Body is not { } body)
        {
            return item;
        }

        ReadOnlyMemory<byte> text = body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        if (IsDeclaredJson(state.ContentType) && RawBodyRequest.IsJson(text.Span, ContractJson.MaxDepth - LevelsAround))
        {
            return item with { Value = new JsonText(text) };
        }

        return Utf8.IsValid(body.Span)
            ? item with
            {
                Text = Encoding.UTF8.GetString(text.Span),
            }
            : item with
            {
                Base64 = Convert.ToBase64String(body.Span),
            };
    }

    /// <summary>
    /// Converts a page, and truncates it if the response would be too large. The recipe limits the raw bytes, but JSON escaping can make a
    /// value six times as large.
    /// </summary>
    internal static ConfigListReply ToReply(this Page<ConfigValue> page)
    {
        long bytes = 0;
        var items = new List<ConfigItem>();
        foreach (ConfigValue value in page.Items)
        {
            ConfigItem item = ToItem(value);
            if (value.Body is not null)
            {
                bytes += LengthOf(item);
                if (bytes > MaxPageBytes && items.Count > 0)
                {
                    break;
                }
            }

            items.Add(item);
        }

        string? cut = items.Count < page.Items.Count ? items[^1].Key : null;
        return new ConfigListReply(
            items,
            cut ?? page.Next,
            cut is null ? page.Prefixes : page.Prefixes?.Where(prefix => ResourceName.Order.Compare(prefix, cut) < 0).ToList(),
            page.UnreadableReplies()
        );
    }

    internal static SentEvent ToSent(ConfigEvent change) =>
        change.Type switch
        {
            ConfigEventType.Resync => SentEvent.Of("resync", change.Id, new ConfigListReply([.. change.All!.Select(ToItem)], Next: null)),
            ConfigEventType.Set => SentEvent.Of("set", change.Id, ToItem(change.State!)),
            _ => SentEvent.Of("removed", change.Id, new ConfigRemovedReply(change.Key)),
        };

    /// <summary>The item's serialized size, including the comma that follows it.</summary>
    private static int LengthOf(ConfigItem item) => JsonSerializer.SerializeToUtf8Bytes(item, ContractJson.Of<ConfigItem>()).Length + 1;

    private static ConfigItem ToItem(ConfigState state) => new ConfigValue(state, Body: null).ToItem();

    /// <summary>Returns null if a transaction reads its own write, because the tag is not known until the commit.</summary>
    private static string? EtagIn(ConfigState state) => state.Tag == 0 ? null : state.EntityTag();

    private static bool IsDeclaredJson(string contentType)
    {
        string type = contentType.Split(';')[0].Trim();
        return type.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || type.EndsWith("+json", StringComparison.OrdinalIgnoreCase);
    }
}
