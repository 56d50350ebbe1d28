using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Json;

/// <summary>JSON serialization metadata for the types shared by several resources.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(RenewRequest))]
[JsonSerializable(typeof(ReleaseRequest))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(QuotaExceededProblem))]
[JsonSerializable(typeof(ForbiddenProblem))]
[JsonSerializable(typeof(LimitMismatchProblem))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(IReadOnlyDictionary<string, string>))]
internal sealed partial class SharedJson : JsonSerializerContext;
