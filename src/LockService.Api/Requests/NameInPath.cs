using LockService.Api.Problems;
using LockService.Contracts;

namespace LockService.Api.Requests;

/// <summary>The name of a lock, counter or queue from the path; a handler never sees an invalid one.</summary>
internal readonly record struct NameInPath(string Name)
{
    internal const string Parameter = LoggedPath.Name;

    public static ValueTask<NameInPath> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string name = Read(context, errors);
        return errors.None ? new(new NameInPath(name)) : throw new ProblemException(new InvalidRequest(errors));
    }

    /// <summary>
    /// Has a request know its name as callers do. The server decodes its path but for <c>%2F</c>, and that is what a slash within a name looks like.
    /// </summary>
    internal static void Unescape(HttpContext context)
    {
        // What was escaped twice looks the same by now, and is no name.
        if (
            context.Request.RouteValues.TryGetValue(Parameter, out object? value)
            && value is string text
            && text.Contains('%', StringComparison.Ordinal)
            && !ApiPaths.AsWritten(context).Contains("%25", StringComparison.Ordinal)
        )
        {
            context.Request.RouteValues[Parameter] = text.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        }
    }

    internal static string Read(HttpContext context, RequestErrors errors)
    {
        string name = (string)context.Request.RouteValues[Parameter]!;
        if (!ResourceNames.IsValid(name))
        {
            errors.Add(Parameter, ResourceNames.Rule);
        }

        return name;
    }
}
