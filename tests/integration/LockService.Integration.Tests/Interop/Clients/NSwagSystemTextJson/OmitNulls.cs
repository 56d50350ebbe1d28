using System.Text.Json;
using System.Text.Json.Serialization;

namespace NSwagClient;

// With System.Text.Json, NSwag sends null for every field that is not set, whatever the schema says. docs/guides/clients.md tells users
// to add this method.
public partial class LockServiceClient
{
    static partial void UpdateJsonSerializerSettings(JsonSerializerOptions settings) =>
        settings.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
}
