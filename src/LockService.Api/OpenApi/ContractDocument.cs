using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.Swagger;

namespace LockService.Api.OpenApi;

/// <summary>The OpenAPI 3.1 document, generated from the routes on first use.</summary>
internal sealed class ContractDocument(ISwaggerProvider swagger)
{
    internal const string Name = "v1";

    /// <summary>The version of the service and of its API.</summary>
    internal static string Version { get; } = typeof(ContractDocument).Assembly.GetName().Version!.ToString(3);

    private readonly Lazy<(string Yaml, string Json)> _texts = new(() =>
    {
        OpenApiDocument document = swagger.GetSwagger(Name);
        return (Write(document, text => new ContractYamlWriter(text)), Write(document, text => new OpenApiJsonWriter(text)));
    });

    internal string Yaml => _texts.Value.Yaml;

    internal string Json => _texts.Value.Json;

    private static string Write(OpenApiDocument document, Func<TextWriter, IOpenApiWriter> open)
    {
        using var text = new StringWriter { NewLine = "\n" };
        document.SerializeAsV31(open(text));
        string written = text.ToString().ReplaceLineEndings("\n");
        return written.EndsWith('\n') ? written : written + "\n";
    }
}

/// <summary>
/// Quotes strings that start with "0x", such as session ids. YAML parsers would otherwise read them as hexadecimal numbers.
/// </summary>
internal sealed class ContractYamlWriter(TextWriter text) : OpenApiYamlWriter(text)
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
