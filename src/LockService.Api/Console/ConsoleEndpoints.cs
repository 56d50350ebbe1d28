using LockService.Api.Access;
using Microsoft.AspNetCore.Http.HttpResults;

// Not LockService.Api.Console: next to that, nobody in this project could name the system's console.
namespace LockService.Api.WebConsole;

/// <summary>
/// The console, a page for people. It holds no data: all that it shows it gets from the API, with the key of whoever looks. Its files are parts of the program.
/// </summary>
internal static class ConsoleEndpoints
{
    private const string Page = "index.html";

    /// <summary>Nothing is loaded from elsewhere or sent there, no text becomes a script, and nobody shows the page in a frame.</summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly Dictionary<string, byte[]> s_files = ReadFiles();

    public static void MapConsole(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder console = routes
            .MapGroup("/console")
            .ExcludeFromDescription()
            .WithPermission(RouteAccess.Service, area: PublicArea.Console);
        console.MapRead("", GetPage);
        console.MapRead("/{file}", GetFile);
        routes.MapRead("/", GetRoot).ExcludeFromDescription().WithPermission(RouteAccess.Service, area: PublicArea.Console);
    }

    /// <summary>Whoever types the address of the service into a browser wants to see something. Programs are told that there is nothing.</summary>
    private static Results<RedirectHttpResult, NotFound> GetRoot(HttpRequest request) =>
        request.GetTypedHeaders().Accept.Any(type => type.MediaType == "text/html")
            ? TypedResults.Redirect("console")
            : TypedResults.NotFound();

    private static Results<FileContentHttpResult, NotFound, RedirectHttpResult> GetPage(HttpContext context)
    {
        // The page names its files relative to itself, so that it also works behind a proxy that adds a prefix.
        return context.Request.Path.Value!.EndsWith('/') ? TypedResults.Redirect("../console") : GetFile(Page, context);
    }

    private static Results<FileContentHttpResult, NotFound, RedirectHttpResult> GetFile(string file, HttpContext context)
    {
        if (!s_files.TryGetValue(file, out byte[]? content))
        {
            return TypedResults.NotFound();
        }

        context.Response.Headers.ContentSecurityPolicy = Policy;
        context.Response.Headers["Referrer-Policy"] = "no-referrer";
        return TypedResults.Bytes(content, TypeOf(file));
    }

    private static string TypeOf(string file) =>
        Path.GetExtension(file) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".svg" => "image/svg+xml",
            var other => throw new InvalidOperationException($"Files that end in '{other}' have no type here."),
        };

    private static Dictionary<string, byte[]> ReadFiles()
    {
        const string folder = "console/";
        System.Reflection.Assembly program = typeof(ConsoleEndpoints).Assembly;
        return program
            .GetManifestResourceNames()
            .Where(name => name.StartsWith(folder, StringComparison.Ordinal))
            .ToDictionary(
                name => name[folder.Length..],
                name =>
                {
                    using var content = new MemoryStream();
                    program.GetManifestResourceStream(name)!.CopyTo(content);
                    return content.ToArray();
                }
            );
    }
}
