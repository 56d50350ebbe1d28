using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Contracts;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace LockService.Api.OpenApi;

/// <summary>Says in the schemas what the code enforces and what the generator cannot see in attributes.</summary>
internal sealed class SchemaCompletion : ISchemaFilter
{
    public void Apply(IOpenApiSchema schema, SchemaFilterContext context)
    {
        // The schema of a record that has another one for its base is made of that one's and its own.
        var complete = (schema.AllOf is [.., var own] ? own : schema) as OpenApiSchema;
        if (complete?.Properties is not { } properties)
        {
            return;
        }

        bool isRequest = IsRequest(context.Type);
        foreach (PropertyInfo member in context.Type.GetProperties())
        {
            string name = member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
                ?? JsonNamingPolicy.CamelCase.ConvertName(member.Name);
            if (properties.TryGetValue(name, out IOpenApiSchema? property))
            {
                if (isRequest)
                {
                    TellDefault(property);
                }

                properties[name] = WithNull(property, isRequest ? !IsRequired(member) : IsAlwaysThere(member));
            }
        }

        if (context.Type == typeof(Problem) && properties["detail"] is OpenApiSchema detail)
        {
            // Exceptions of Kiota's clients then say it.
            detail.AddExtension("x-ms-primary-error-message", new JsonNodeExtension(true));
        }

        if (context.Type.IsSubclassOf(typeof(Problem)))
        {
            // Clients in TypeScript make errors of problems, and those have a name already, which this one would have to fit.
            properties.Remove("name");
        }

        // Answers may get members in later versions, and readers must not refuse them; unknown members of requests are refused.
        complete.AdditionalPropertiesAllowed = !isRequest;
    }

    /// <summary>What callers fill in has setters, and nothing else has (<see cref="ContractJson"/>).</summary>
    private static bool IsRequest(Type type) =>
        type.GetProperties()
            .Any(member =>
                member.SetMethod is { } set && !set.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit))
            );

    /// <summary>In a request null is as good as left out.</summary>
    private static bool IsRequired(PropertyInfo member) => member.GetCustomAttribute<RequiredAttribute>() is not null;

    /// <summary>A member of an answer is null only if it is always there; all others are left out instead.</summary>
    private static bool IsAlwaysThere(PropertyInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Never;

    private static IOpenApiSchema WithNull(IOpenApiSchema schema, bool isNullable)
    {
        if (schema is OpenApiSchema { Type: { } type } own)
        {
            own.Type = isNullable ? type | JsonSchemaType.Null : type & ~JsonSchemaType.Null;
        }
        else if (schema is OpenApiSchemaReference { Description: var description } reference && isNullable)
        {
            reference.Description = null;
            return new OpenApiSchema { Description = description, OneOf = [new OpenApiSchema { Type = JsonSchemaType.Null }, reference] };
        }

        return schema;
    }

    /// <summary>
    /// A default in a request's schema makes generators send it along, round it, or ask callers for every member that has one. So it is told in the
    /// description, and what callers leave out stays out.
    /// </summary>
    private static void TellDefault(IOpenApiSchema schema)
    {
        if (schema.Default is not { } value)
        {
            return;
        }

        schema.Description += $" Default: {value}.";
        if (schema is OpenApiSchemaReference reference)
        {
            reference.Default = null;
        }
        else
        {
            ((OpenApiSchema)schema).Default = null;
        }
    }
}
