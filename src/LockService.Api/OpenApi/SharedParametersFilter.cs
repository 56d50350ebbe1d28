using LockService.Api.Requests;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace LockService.Api.OpenApi;

/// <summary>Moves each parameter that several operations have into a component, so that an operation shows only what is its own.</summary>
internal sealed class SharedParametersFilter : IDocumentFilter
{
    public void Apply(OpenApiDocument swaggerDoc, DocumentFilterContext context)
    {
        Use[][] shared =
        [
            .. from path in swaggerDoc.Paths.Values
            from operation in path.Operations!
            from parameter in operation.Value.Parameters!
            group new Use(operation.Key, operation.Value, parameter) by ContentOf(parameter) into uses
            where uses.Count() > 1
            select uses.ToArray(),
        ];
        foreach (Use[] uses in shared)
        {
            string id = IdOf(uses[0], isAmbiguous: shared.Count(other => other[0].Parameter.Name == uses[0].Parameter.Name) > 1);
            if (!swaggerDoc.AddComponent(id, uses[0].Parameter))
            {
                throw new InvalidOperationException($"Two different parameters would be named '{id}'.");
            }

            foreach ((_, OpenApiOperation operation, IOpenApiParameter parameter) in uses)
            {
                operation.Parameters![operation.Parameters.IndexOf(parameter)] = new OpenApiParameterReference(id, swaggerDoc);
            }
        }
    }

    /// <summary>The name in the path has its own example for each tag. If-None-Match means one thing in a read and another in a write.</summary>
    private static string IdOf(Use first, bool isAmbiguous)
    {
        string name = first.Parameter.Name!;
        if (name == NameInPath.Parameter)
        {
            return $"name-in-{first.Operation.Tags!.First().Name!.Replace(' ', '-').ToLowerInvariant()}";
        }

        if (!isAmbiguous)
        {
            return name;
        }

        return first.Method == HttpMethod.Get ? $"{name}-to-read" : $"{name}-to-write";
    }

    private static string ContentOf(IOpenApiParameter parameter)
    {
        using var text = new StringWriter();
        parameter.SerializeAsV31(new OpenApiJsonWriter(text));
        return text.ToString();
    }

    private sealed record Use(HttpMethod Method, OpenApiOperation Operation, IOpenApiParameter Parameter);
}
