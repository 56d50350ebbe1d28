using System.Text.Json.Nodes;
using LockService.Api.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.Swagger;

namespace LockService.Api.Tests.OpenApi;

/// <summary>The OpenAPI document as Swashbuckle generates it from the routes. That takes seconds, so it happens once.</summary>
internal static class GeneratedDocument
{
    private static readonly Lazy<Task<OpenApiDocument>> s_document = new(GenerateAsync);

    internal static async Task<string> YamlAsync() => Write(await s_document.Value, text => new ContractYamlWriter(text));

    internal static async Task<JsonObject> JsonAsync() =>
        JsonNode.Parse(Write(await s_document.Value, text => new OpenApiJsonWriter(text)))!.AsObject();

    private static async Task<OpenApiDocument> GenerateAsync()
    {
        await using InProcessService service = await InProcessService.StartOnAsync(
            "",
            [],
            secure: null,
            ContractDocumentSetup.AddContractGenerator
        );
        return service.Services.GetRequiredService<ISwaggerProvider>().GetSwagger(ContractDocument.Name);
    }

    private static string Write(OpenApiDocument document, Func<TextWriter, IOpenApiWriter> open)
    {
        using var text = new StringWriter { NewLine = "\n" };
        document.SerializeAsV31(open(text));
        string written = text.ToString().ReplaceLineEndings("\n");
        return written.EndsWith('\n') ? written : written + "\n";
    }

    /// <summary>
    /// Quotes strings that start with "0x", such as session ids. YAML parsers would otherwise read them as hexadecimal numbers.
    /// </summary>
    private sealed class ContractYamlWriter(TextWriter text) : OpenApiYamlWriter(text)
    {
        public override void WriteValue(string value)
        {
            if (!value.StartsWith("0x", StringComparison.Ordinal))
            {
                base.WriteValue(value);
                return;
            }

            WriteValueSeparator();
            Writer.Write($"'{value}'");
        }
    }
}
