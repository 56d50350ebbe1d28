using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>A proxy that forwards nothing. It returns a page with the status 200, or a redirect to it if the path contains "redirected".</summary>
internal sealed class LoginProxy(WebApplication app) : IAsyncDisposable
{
    internal int Port => new Uri(app.Urls.Single()).Port;

    internal static async Task<LoginProxy> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        WebApplication app = builder.Build();
        app.Run(context =>
        {
            if (context.Request.Path.Value!.Contains("redirected", StringComparison.Ordinal))
            {
                context.Response.Redirect("/login");
            }

            return context.Response.WriteAsync("""{"login":"required"}""");
        });
        await app.StartAsync();
        return new LoginProxy(app);
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();
}
