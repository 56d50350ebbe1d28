using Xunit;

namespace LockService.Api.Tests.WebConsole;

/// <summary>Serving the console's static files. Its behavior is tested in a browser.</summary>
public sealed class ConsoleEndpointTests(ServiceFixture fixture)
{
    [Theory]
    [InlineData("/console", "text/html; charset=utf-8")]
    [InlineData("/console/app.js", "text/javascript; charset=utf-8")]
    [InlineData("/console/page.css", "text/css; charset=utf-8")]
    [InlineData("/console/icon.svg", "image/svg+xml")]
    public async Task Each_file_comes_with_its_type_and_the_strict_policy(string path, string type)
    {
        Response response = (await fixture.Caller.GetAsync(path)).Expect(200);

        Assert.Equal(type, response.Headers["Content-Type"]);
        Assert.StartsWith(
            "default-src 'none'; script-src 'self'; style-src 'self';",
            response.Headers["Content-Security-Policy"],
            StringComparison.Ordinal
        );
        Assert.Equal("DENY", response.Headers["X-Frame-Options"]);
    }

    [Fact]
    public async Task Root_path_redirects_browsers_to_the_console()
    {
        Response browser = await fixture.Caller.GetAsync("/", ("Accept", "text/html,application/xhtml+xml;q=0.9,*/*;q=0.8"));

        Assert.Contains("console/app.js", browser.Expect(200).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Root_path_names_Swagger_UI_and_the_console_to_other_clients()
    {
        Response response = await fixture.Caller.GetAsync("/", ("Accept", "*/*"));

        Assert.Equal(
            "There is no route '/'. Swagger UI is at /swagger. The web console is at /console. See /openapi.yaml for all routes.",
            response.ExpectProblem(404, "not-found").Text("detail")
        );
    }

    [Fact]
    public async Task Swagger_UI_has_a_mobile_viewport_and_starts_with_an_overview()
    {
        string page = (await fixture.Caller.GetAsync("/swagger/index.html")).Expect(200).Body;
        string settings = (await fixture.Caller.GetAsync("/swagger/index.js")).Expect(200).Body;
        Response document = (await fixture.Caller.GetAsync("/openapi.json")).Expect(200);

        Assert.Contains("name=\"viewport\"", page, StringComparison.Ordinal);
        Assert.Contains("\"docExpansion\":\"list\"", settings, StringComparison.Ordinal);
        Assert.Contains("\"filter\":\"\"", settings, StringComparison.Ordinal);
        Assert.Equal((await fixture.Caller.GetAsync("/v1/status")).Text("version"), (string)document.Json["info"]!["version"]!);
    }

    [Fact]
    public async Task Unknown_file_returns_404() =>
        (await fixture.Caller.GetAsync("/console/appsettings.json")).ExpectProblem(404, "not-found");
}
