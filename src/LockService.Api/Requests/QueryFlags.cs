using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Reads and documents Boolean query parameters, which default to false.</summary>
internal static class QueryFlags
{
    /// <exception cref="Problems.ProblemException">The parameter is invalid.</exception>
    internal static bool Read(HttpContext context, string parameter)
    {
        var errors = new RequestErrors();
        string? text = PageQuery.ReadOne(context.Request.Query, parameter, errors);
        if (text is not (null or "true" or "false"))
        {
            errors.Add(parameter, "must be true or false.");
        }

        errors.ThrowIfAny();
        return text == "true";
    }

    internal static ParameterMetadata Describe(string parameter, string text) =>
        new(ParameterLocation.Query, parameter, text, new() { Type = JsonSchemaType.Boolean, Default = false });
}
