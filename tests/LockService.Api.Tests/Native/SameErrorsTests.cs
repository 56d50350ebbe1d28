using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Api.Settings;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Native;

/// <summary>
/// Validation reads properties and attributes by reflection. If the trimmer removed one, the native executable would silently accept bad
/// input. These tests compare that executable, which <c>tests/run.sh</c> provides, with the JIT build in the test process.
/// </summary>
[Trait("Category", "Integration")]
public sealed partial class SameErrorsTests
{
    private static readonly ApiDocument s_document = ApiDocument.Committed;

    private static readonly string[] s_values = ["null", "-1", "1.5", "9223372036854775807", "\"\"", "\"\\u0001\"", "[]", "{}"];

    [Fact]
    public async Task Bad_value_in_any_field_or_query_parameter_gets_the_same_error_from_both_builds()
    {
        await using InProcessService jit = await InProcessService.StartAsync();
        await using ServiceProcess native = await ServiceProcess.StartPatientAsync("", "--LockService:Store=memory");
        await native.ReadyAsync();
        var errors = new HashSet<string>();

        foreach (ApiOperation operation in s_document.Operations)
        {
            foreach ((string path, string? body) in BadRequests(operation))
            {
                string expected = ErrorOf(await jit.Caller.SendAsync(operation.Method, path, body));
                string actual = ErrorOf(await new Caller(native.Http).SendAsync(operation.Method, path, body));
                Assert.True(expected == actual, $"{operation.Method} {path} {body}\nJIT:    {expected}\nnative: {actual}");
                errors.Add(expected);
            }
        }

        Assert.True(errors.Count > 500, $"The requests provoked only {errors.Count} different errors.");
    }

    [Theory]
    [InlineData("?")]
    [InlineData("1")]
    [InlineData("true")]
    [InlineData("2147483647")]
    public async Task Bad_value_in_every_setting_gets_the_same_errors_from_both_builds(string value)
    {
        IReadOnlyList<PropertyInfo> settings = SettingsSetup.Properties;
        string[] arguments = TestSettings.Arguments([.. settings.Select(setting => $"{setting.Name}={value}")]);

        string[] errors = await FailedStart.FailAsync(arguments);

        Assert.Equal(TestSettings.ErrorsOf(arguments).Select(error => $"lockservice: {error}").Order(), errors.Order());
    }

    private static string ErrorOf(Response response) =>
        (int)response.Status < 400 ? $"{response.Status}" : TraceId().Replace($"{response}", "");

    private static IEnumerable<(string Path, string? Body)> BadRequests(ApiOperation operation)
    {
        foreach (JsonNode parameter in (operation.Definition["parameters"]?.AsArray() ?? []).Select(node => s_document.Resolve(node!)))
        {
            if ((string)parameter["in"]! == "query")
            {
                yield return ($"{PathParameter().Replace(operation.Path, "a")}?{parameter["name"]}=%01", null);
            }
        }

        if (operation.Definition["requestBody"]?["content"]!["application/json"]!["schema"] is { } schema)
        {
            // The name is invalid too, so that a value that happens to be valid changes nothing.
            foreach (string body in BadValues(schema).Append("{").Append("""{"unknown":1}"""))
            {
                yield return (PathParameter().Replace(operation.Path, "%01"), body);
            }
        }
    }

    /// <summary>JSON texts that each have one suspicious value at one place of the schema, at any depth.</summary>
    private static List<string> BadValues(JsonNode schema)
    {
        schema = s_document.Resolve(schema["oneOf"]?.AsArray()[^1] ?? schema);
        List<string> values = [.. s_values];
        foreach ((string name, JsonNode? field) in schema["properties"]?.AsObject() ?? [])
        {
            values.AddRange(BadValues(field!).Select(value => $$"""{"{{name}}":{{value}}}"""));
        }

        if (schema["items"] is { } items)
        {
            values.AddRange(BadValues(items).Select(value => $"[{value}]"));
            values.Add($"[{string.Join(',', Enumerable.Repeat("null", ((int?)schema["maxItems"] ?? 0) + 1))}]");
        }

        return values;
    }

    [GeneratedRegex("\"traceId\":\"[^\"]*\"")]
    private static partial Regex TraceId();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex PathParameter();
}
