using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.XPath;
using LockService.Api.Access;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerUI;

namespace LockService.Api.OpenApi;

/// <summary>Sets up the document's generator and the page that shows it.</summary>
internal static partial class ContractDocumentSetup
{
    private const string Description =
        "Coordination over HTTP for programs in any language, kept in Apache ZooKeeper.\n\n"
        + "Durations are integers in milliseconds, times RFC 3339 in UTC. Unknown members of a body are refused, and null is as good as left out. "
        + "Every error is an RFC 9457 problem with a stable `code`; one answered with 4xx or 503 did not happen, only 504 leaves it open. "
        + "`X-Request-Id` is echoed and `traceparent` honoured.";

    internal static void AddContractDocument(this WebApplicationBuilder builder)
    {
        builder.Services.AddEndpointsApiExplorer();
        builder.Services.AddSingleton<ContractDocument>();
        builder.Services.AddSwaggerGen(swagger =>
        {
            swagger.SwaggerDoc(
                ContractDocument.Name,
                new OpenApiInfo
                {
                    Title = "LockService",
                    Version = ContractDocument.Version,
                    Description = Description,
                    Contact = new OpenApiContact { Name = "The LockService authors" },
                    License = new OpenApiLicense { Name = "MIT", Identifier = "MIT" },
                }
            );
            swagger.IncludeXmlComments(() => ReadComments(typeof(ContractDocument).Assembly));
            swagger.IncludeXmlComments(() => ReadComments(typeof(JsonText).Assembly));
            swagger.SupportNonNullableReferenceTypes();
            // HEAD would be every operation's twin, and generated clients would have each twice.
            swagger.DocInclusionPredicate((_, operation) => operation.HttpMethod != HttpMethods.Head);
            // Resources come in the order in which Program.cs maps them.
            swagger.OrderActionsBy(_ => "");
            swagger.AddServer(new OpenApiServer { Url = "/" });
            // A key, or none where the service asks nobody who they are, or knows them by their certificate: generators of clients refuse a document that tells of that.
            swagger.AddSecurityDefinition(
                "key",
                new OpenApiSecurityScheme
                {
                    Type = SecuritySchemeType.Http,
                    Scheme = "bearer",
                    Description = "An API key, or a JSON Web Token.",
                }
            );
            swagger.AddSecurityRequirement(document => new() { [new OpenApiSecuritySchemeReference("key", document)] = [] });
            swagger.AddSecurityRequirement(_ => []);
            // A problem with members of its own is a Problem as well, for clients that treat all alike.
            swagger.UseAllOfForInheritance();
            swagger.SelectSubTypesUsing(type => type.Assembly.GetExportedTypes().Where(other => other.BaseType == type));
            swagger.MapType<JsonText>(() => new OpenApiSchema());
            swagger.MapType<AnyBody>(() => AnyBodyMetadata.Schema);
            swagger.OperationFilter<OperationCompletion>();
            swagger.SchemaFilter<SchemaCompletion>();
        });
    }

    internal static void MapSwagger(this WebApplication app) =>
        app.MapSwaggerUI("swagger", page =>
            {
                page.DocumentTitle = "LockService";
                page.SwaggerEndpoint("/openapi.json", "LockService");
                page.EnableValidator(null);
                page.DisplayRequestDuration();
                // There are more operations than fit on a screen, or a phone.
                page.DocExpansion(DocExpansion.None);
                page.EnableFilter();
                page.HeadContent = "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">";
            })
            .WithPermission(RouteAccess.Service, area: PublicArea.Document);

    /// <summary>
    /// The comments of an assembly, each in one line: generators of clients drop the line breaks of a description, and join words that stood around
    /// them.
    /// </summary>
    private static XPathDocument ReadComments(Assembly assembly)
    {
        string xml = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{assembly.GetName().Name}.xml"));
        using var reader = XmlReader.Create(new StringReader(LineBreak().Replace(xml, " ")));
        return new XPathDocument(reader);
    }

    [GeneratedRegex(@"\s*\n\s*")]
    private static partial Regex LineBreak();
}
