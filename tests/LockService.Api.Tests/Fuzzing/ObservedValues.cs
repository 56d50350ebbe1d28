using System.Text.Json.Nodes;

namespace LockService.Api.Tests.Fuzzing;

/// <summary>The most recent lease ids, message ids, versions, tokens and other values from responses, by field name and resource.</summary>
internal sealed class ObservedValues(Random random)
{
    private const string AnyResource = "*";
    private const int KeptPerField = 4;

    private readonly Dictionary<(string Resource, string Field), List<JsonValue>> _values = [];

    /// <summary>Records every string and number in a response under the name of its field.</summary>
    internal void Record(string resource, string field, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject fields:
                // Skips what the fuzzer itself has stored.
                foreach ((string name, JsonNode? value) in fields.Where(entry => entry.Key is not ("body" or "data" or "metadata")))
                {
                    Record(resource, name, value);
                }

                break;
            case JsonArray items:
                foreach (JsonNode? item in items)
                {
                    Record(resource, field.TrimEnd('s'), item);
                }

                break;
            case JsonValue value:
                Add(resource, field, value);
                Add(AnyResource, field, value);
                break;
        }
    }

    /// <summary>Usually returns the resource's latest value. Sometimes it returns a stale one or another resource's, to provoke rejections.</summary>
    /// <returns>Null if no response has had this field yet.</returns>
    internal JsonNode? Pick(string resource, string field)
    {
        List<JsonValue>? values = random.Next(10) > 0 ? _values.GetValueOrDefault((resource, field)) : null;
        values ??= _values.GetValueOrDefault((AnyResource, field));
        return values?[random.Next(3) > 0 ? values.Count - 1 : random.Next(values.Count)].DeepClone();
    }

    private void Add(string resource, string field, JsonValue value)
    {
        if (!_values.TryGetValue((resource, field), out List<JsonValue>? values))
        {
            _values[(resource, field)] = values = [];
        }

        values.Add((JsonValue)value.DeepClone());
        if (values.Count > KeptPerField)
        {
            values.RemoveAt(0);
        }
    }
}
