using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using LockService.Recipes;
using LockService.Recipes.Preview;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Baselines;

/// <summary>
/// Compares a store's znodes with the kinds of record that this build has. The kinds come from the serializer contexts and from the znode
/// layouts in the recipes' comments, so there is no list to keep up to date.
/// </summary>
internal sealed partial class StoredKinds(IReadOnlyDictionary<string, byte[]> znodes)
{
    /// <summary>Notifications, which are created and deleted in one transaction.</summary>
    private static readonly string[] s_neverStored = ["granted", "refunded", "revoked", "turns"];

    private static readonly JsonTypeInfo[] s_types =
    [
        .. from layer in (Type[])[typeof(StoredRecord), typeof(CoordinationInstance), typeof(PreviewRegistration)]
        from context in layer.Assembly.GetTypes()
        where context.IsSubclassOf(typeof(JsonSerializerContext))
        let instance = (JsonSerializerContext)context.GetProperty("Default", BindingFlags.Public | BindingFlags.Static)!.GetValue(null)!
        from attribute in context.CustomAttributes
        where attribute.AttributeType == typeof(JsonSerializableAttribute)
        let declared = (Type)attribute.ConstructorArguments[0].Value!
        let type = instance.GetTypeInfo(declared.GetElementType() ?? declared)!
        where type.Kind == JsonTypeInfoKind.Object
        select type,
    ];

    private readonly JsonElement[] _records = [.. znodes.Values.SelectMany(ObjectsIn)];

    /// <summary>The JSON types and znode paths of which the store has no example.</summary>
    internal IEnumerable<string> Missing() =>
        [
            .. s_types.Where(type => !_records.Any(record => Fits(record, type))).Select(type => type.Type.Name),
            .. Layout().Where(pattern => !znodes.Keys.Any(path => Regex.IsMatch(path, $"^/lockservice/{pattern}$"))),
        ];

    /// <summary>The JSON records that fit no type. A renamed field would otherwise go unnoticed, because unknown fields are accepted.</summary>
    internal IEnumerable<string> Unknown() =>
        _records.Where(record => !s_types.Any(type => Fits(record, type))).Select(record => $"{record}");

    private static IEnumerable<string> Layout()
    {
        IEnumerable<string> documented =
            from project in (string[])["Store", "Recipes", "Recipes.Preview"]
            from file in Directory.EnumerateFiles(Repository.File($"src/LockService.{project}"), "*.cs", SearchOption.AllDirectories)
            from match in DocumentedPath().Matches(File.ReadAllText(file))
            let path = match.Groups[1].Value
            where !s_neverStored.Contains(path.Split('/')[0])
            select Regex.Replace(path, "&lt;.*?&gt;", "[^/]+");
        Assert.NotEmpty(documented);
        string[] queueFolders = [.. Enum.GetNames<QueueFolder>(), "groups", "keys"];
        return documented.Union(queueFolders.Select(folder => $"backlogs/[^/]+/(?i:{folder})/[^/]+/[^/]+"));
    }

    private static bool Fits(JsonElement json, JsonTypeInfo type) =>
        (type.Kind, json.ValueKind) switch
        {
            (JsonTypeInfoKind.Object, JsonValueKind.Object) => json.EnumerateObject().All(field => HasField(type, field)),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => json.EnumerateArray()
                .All(item => Fits(item, type.Options.GetTypeInfo(type.ElementType!))),
            _ => true,
        };

    private static bool HasField(JsonTypeInfo type, JsonProperty field) =>
        type.Properties.Any(property => property.Name == field.Name && Fits(field.Value, type.Options.GetTypeInfo(property.PropertyType)));

    /// <summary>Finds the outermost JSON objects in a znode's data, which may have a header or several lines.</summary>
    private static List<JsonElement> ObjectsIn(byte[] data)
    {
        List<JsonElement> objects = [];
        ReadOnlySpan<byte> rest = data;
        for (int start = rest.IndexOf("{\""u8); start >= 0; start = rest.IndexOf("{\""u8))
        {
            var reader = new Utf8JsonReader(rest[start..]);
            try
            {
                objects.Add(JsonElement.ParseValue(ref reader));
                rest = rest[(start + (int)reader.BytesConsumed)..];
            }
            catch (JsonException)
            {
                // Binary data can contain the two characters by chance.
                rest = rest[(start + 1)..];
            }
        }

        return objects;
    }

    [GeneratedRegex(@"(?<!<c>)&lt;root&gt;/((?:&lt;.*?&gt;|[\w./=-])+)")]
    private static partial Regex DocumentedPath();
}
