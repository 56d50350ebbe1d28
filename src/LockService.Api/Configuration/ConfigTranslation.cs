using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Configuration;

/// <summary>Configuration, from the terms of the recipes to those of the contract.</summary>
internal static class ConfigTranslation
{
    /// <summary>The most bytes of the keys in one page, if these have bodies. What is around them has room in 4 MiB, too.</summary>
    private const long MaxPageBytes = (4 * 1024 * 1024) - 1024;

    /// <summary>Levels of an answer around a body in it: the answer, its list, and the key.</summary>
    private const int LevelsAround = 3;

    /// <summary>The entity tag of a key: a change of it can depend on that.</summary>
    internal static string EntityTag(this ConfigState state) => Preconditions.TagOf(state.Tag);

    /// <summary>The entity tag of one version, whatever becomes of the key. No change can depend on it.</summary>
    internal static string EntityTagOfVersion(this ConfigState state) =>
        string.Create(CultureInfo.InvariantCulture, $"\"{state.Version}-{state.BodyName}\"");

    internal static ConfigReply ToReply(this ConfigState state) =>
        new(state.Key, state.Version, state.Size, state.ContentType, state.ModifiedAt, state.ModifiedBy, state.Comment);

    /// <summary>A key with its body in the form that suits it, if that was asked for.</summary>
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
        );
        return value.Body is not { } body ? item
            : IsDeclaredJson(state.ContentType) && AnyBody.IsJson(body, ContractJson.MaxDepth - LevelsAround)
                ? item with
                {
                    Value = new JsonText(body),
                }
            : Utf8.IsValid(body.Span) ? item with { Text = Encoding.UTF8.GetString(body.Span) }
            : item with { Base64 = Convert.ToBase64String(body.Span) };
    }

    /// <summary>
    /// A page, which ends early where the answer would be too long. In JSON a body can have six times the bytes that the recipe has counted.
    /// </summary>
    internal static ConfigListReply ToReply(this Page<ConfigValue> page)
    {
        long bytes = 0;
        var items = page
            .Items.Select(ToItem)
            .TakeWhile((item, i) => page.Items[i].Body is null || (bytes += LengthOf(item)) <= MaxPageBytes || i == 0)
            .ToList();
        string? cut = items.Count < page.Items.Count ? items[^1].Key : null;
        return new ConfigListReply(
            items,
            cut ?? page.Next,
            cut is null ? page.Prefixes : page.Prefixes?.Where(one => string.CompareOrdinal(one, cut) < 0).ToList()
        );
    }

    internal static EventStream ToStream(this Subscription<ConfigEvent> events) =>
        new(events, async (most, cancellation) => [.. (await events.ReadAsync(most, cancellation)).Select(ToSent)]);

    private static SentEvent ToSent(ConfigEvent one) =>
        new(
            one.Type.ToString().ToLowerInvariant(),
            one.Id,
            one.Type switch
            {
                ConfigEventType.Resync => JsonSerializer.SerializeToUtf8Bytes(
                    new ConfigListReply([.. one.All!.Select(ToItem)], Next: null),
                    ContractJson.Of<ConfigListReply>()
                ),
                ConfigEventType.Set => JsonSerializer.SerializeToUtf8Bytes(ToItem(one.State!), ContractJson.Of<ConfigItem>()),
                _ => JsonSerializer.SerializeToUtf8Bytes(new ConfigRemovedReply(one.Key), ContractJson.Of<ConfigRemovedReply>()),
            }
        );

    /// <summary>With the comma behind it.</summary>
    private static int LengthOf(ConfigItem item) => JsonSerializer.SerializeToUtf8Bytes(item, ContractJson.Of<ConfigItem>()).Length + 1;

    private static ConfigItem ToItem(ConfigState state) => new ConfigValue(state, Body: null).ToItem();

    /// <summary>A transaction that reads what it has written does not know the tag yet.</summary>
    private static string? EtagIn(ConfigState state) => state.Tag == 0 ? null : state.EntityTag();

    private static bool IsDeclaredJson(string contentType)
    {
        string type = contentType.Split(';')[0].Trim();
        return type.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || type.EndsWith("+json", StringComparison.OrdinalIgnoreCase);
    }
}
