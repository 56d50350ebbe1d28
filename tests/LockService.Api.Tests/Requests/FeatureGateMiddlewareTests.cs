using System.Text.RegularExpressions;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static LockService.Api.Tests.TestSettings;

namespace LockService.Api.Tests.Requests;

/// <summary>The DisabledFeatures setting. The shared service is another instance on the same store, with every feature enabled.</summary>
public sealed class FeatureGateMiddlewareTests(ServiceFixture fixture)
{
    private const string Code = "feature-disabled";

    private readonly string _name = $"disabled-{Guid.NewGuid():n}";

    [Fact]
    public async Task Every_route_of_a_disabled_feature_names_the_feature_and_the_setting()
    {
        await using InProcessService service = await StartAsync("all");
        RouteEndpoint[] routes = [.. service.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()];

        foreach (string feature in FeatureOptions.Format(PreviewFeatures.All & ~PreviewFeatures.Bridges).Split(','))
        {
            string prefix = $"/v1/{feature}";
            RouteEndpoint[] own = Array.FindAll(routes, route => route.RoutePattern.RawText!.StartsWith(prefix, StringComparison.Ordinal));
            Assert.NotEmpty(own);
            foreach (RouteEndpoint route in own)
            {
                var method = new HttpMethod(route.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods[0]);
                Response response = await service.Caller.SendAsync(method, Regex.Replace(route.RoutePattern.RawText!, "{.*?}", "1"), null);

                response.ExpectProblem(404, Code);
                Assert.Matches($"'{feature}'.*LockService:DisabledFeatures", response.Text("detail"));
            }
        }
    }

    [Fact]
    public async Task Stable_routes_renew_and_release_leases_that_disabled_features_use()
    {
        await using InProcessService service = await StartAsync("all");
        string member = (await fixture.Caller.PostAsync($"/v1/groups/{_name}/join", """{"member":"m","ttlMs":600000}"""))
            .Expect(200)
            .Text("leaseId");
        string holder = (await service.Caller.PostAsync($"/v1/locks/{_name}/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{_name}?leaseId={holder}", "1")).Expect(201);
        string leases = $$"""{"leaseIds":["{{member}}","{{holder}}"]}""";

        Assert.Empty((await service.Caller.PostAsync("/v1/leases/renew", leases)).Expect(200).Json["lost"]!.AsArray());
        Assert.Empty((await service.Caller.PostAsync("/v1/leases/release", leases)).Expect(200).Json["lost"]!.AsArray());

        (await fixture.Caller.GetAsync($"/v1/config/{_name}")).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task Transaction_that_mentions_a_disabled_feature_is_not_applied()
    {
        await using InProcessService service = await StartAsync("config");
        string increment = $$$""" "then":[{"increment":{"counter":"{{{_name}}}"}}] """;
        string[] uses =
        [
            """ "if":[{"config":"k","etag":null}] """,
            """ "else":[{"putConfig":{"key":"k","value":1}}] """,
            """ "else":[{"deleteConfig":{"key":"k"}}] """,
            """ "else":[{"read":{"config":"k"}}] """,
        ];

        foreach (string use in uses)
        {
            (await service.Caller.PostAsync("/v1/transactions", $"{{{increment},{use}}}")).ExpectProblem(404, Code);
        }

        (await service.Caller.PostAsync("/v1/transactions", $"{{{increment}}}")).Expect(200);
        Assert.Equal(1, (await service.Caller.GetAsync($"/v1/counters/{_name}")).Number("value"));
    }

    [Theory]
    [InlineData("", "None")]
    [InlineData("Groups, rate-limits", "Groups, RateLimits")]
    [InlineData("all", "All")]
    public void Setting_disables_only_the_listed_features(string list, string disabled) =>
        Assert.Equal(disabled, Load(Arguments($"DisabledFeatures={list}")).GetOptions<FeatureOptions>().Disabled.ToString());

    [Theory]
    [InlineData("locks", "'locks' is not a preview feature")]
    [InlineData("bridges", "LockService:Bridges is set")]
    [InlineData("all", "LockService:Bridges is set")]
    public void Stable_feature_or_configured_bridge_cannot_be_disabled(string list, string error) =>
        Assert.Contains(
            error,
            Assert.Single(ErrorsOf(Arguments($"DisabledFeatures={list}", "Bridges=*=kazoo:/app"))),
            StringComparison.Ordinal
        );

    private async Task<InProcessService> StartAsync(string disabled)
    {
        StoreOptions store = fixture.Service.Services.GetOptions<StoreOptions>();
        InProcessService service = await InProcessService.StartOnAsync(store.ZooKeeper!, $"--LockService:DisabledFeatures={disabled}");
        await service.ReadyAsync();
        return service;
    }
}
