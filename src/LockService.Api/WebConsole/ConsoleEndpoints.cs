using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.Principals;
using LockService.Api.Responses;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Http.HttpResults;

// A namespace named LockService.Api.Console would hide System.Console throughout this project.
namespace LockService.Api.WebConsole;

/// <summary>
/// Serves the web console's static files from embedded resources. The console loads all its data from the API, with its user's API key.
/// </summary>
internal static class ConsoleEndpoints
{
    private const string Page = "index.html";

    /// <summary>
    /// The Content Security Policy: only same-origin resources and requests, no inline scripts or HTML injection, and no framing.
    /// </summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly Dictionary<string, byte[]> s_files = ReadFiles();

    public static void MapConsole(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder console = routes
            .MapGroup("/console")
            .ExcludeFromDescription()
            .WithPermission(RouteAccess.Service, area: PublicEndpointGroup.Console);
        console.MapMethods("", Methods.GetAndHead, GetPage);
        console.MapMethods("/{file}", Methods.GetAndHead, GetFile);
        // Every authenticated client may ask who it is.
        routes.MapGet("/console/principal", GetPrincipal).ExcludeFromDescription().WithPermission(kind: null);
        routes
            .MapMethods("/", Methods.GetAndHead, GetRoot)
            .ExcludeFromDescription()
            .WithPermission(RouteAccess.Service, area: PublicEndpointGroup.Console);
    }

    /// <summary>Redirects browsers from the root path to the console. Other clients get 404.</summary>
    private static Results<RedirectHttpResult, NotFound> GetRoot(HttpRequest request) =>
        request.GetTypedHeaders().Accept.Any(type => type.MediaType == "text/html")
            ? TypedResults.Redirect("~/console")
            : TypedResults.NotFound();

    private static BufferedJson GetPrincipal(HttpContext context, ResourceKinds kinds)
    {
        // Only a permission on all names of a kind matches the empty name.
        bool isRestricted =
            context.Caller?.Permissions is { } permissions
            && kinds.All.Any(kind => permissions.AllowSome(Verb.Read, kind) && !permissions.Allow(Verb.Read, kind, ""));
        var principal = new ConsolePrincipal(context.Principal, isRestricted);
        return new(StatusCodes.Status200OK, JsonSerializer.SerializeToUtf8Bytes(principal, ConsoleJson.Default.ConsolePrincipal));
    }

    private static Results<FileContentHttpResult, NotFound, RedirectHttpResult> GetPage(HttpContext context)
    {
        // The page uses relative URLs so that it works under a path prefix. A trailing slash would break them.
        return context.Request.Path.Value!.EndsWith('/') ? TypedResults.Redirect("../console") : GetFile(Page, context);
    }

    private static Results<FileContentHttpResult, NotFound, RedirectHttpResult> GetFile(string file, HttpContext context)
    {
        if (!s_files.TryGetValue(file, out byte[]? content))
        {
            return TypedResults.NotFound();
        }

        if (file == Page)
        {
            FeatureOptions features = context.RequestServices.GetOptions<FeatureOptions>();
            string page = Encoding.UTF8.GetString(content);
            content = Encoding.UTF8.GetBytes(
                page.Replace("{{disabled-features}}", FeatureOptions.Format(features.Disabled), StringComparison.Ordinal)
            );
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
            var other => throw new InvalidOperationException($"No content type is known for the extension '{other}'."),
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

/// <summary>The console's user.</summary>
/// <param name="Name">Null if authentication is off.</param>
/// <param name="IsRestricted">Whether the user may read only some names of a kind, whose lists then leave out the others without an error.</param>
internal sealed record ConsolePrincipal(string? Name, bool IsRestricted);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ConsolePrincipal))]
internal sealed partial class ConsoleJson : JsonSerializerContext;
