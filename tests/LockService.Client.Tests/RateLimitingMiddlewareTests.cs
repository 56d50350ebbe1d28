using System.Threading.RateLimiting;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Client.Tests;

/// <summary><see cref="DistributedRateLimiter"/> in ASP.NET Core's middleware.</summary>
public sealed class RateLimitingMiddlewareTests(ServiceFixture service) : IClassFixture<ServiceFixture>
{
    [Fact]
    public async Task Middleware_of_two_servers_enforces_one_limit()
    {
        await using WebApplication one = await StartAsync();
        await using WebApplication two = await StartAsync();
        using var http = new HttpClient();

        int allowed = 0;
        await Eventually.TrueAsync("a request is rejected", async () =>
        {
            using HttpResponseMessage response = await http.PostAsync(
                new Uri($"{(allowed % 2 == 0 ? one : two).Urls.Single()}/login"),
                null
            );
            allowed += response.IsSuccessStatusCode ? 1 : 0;
            return (int)response.StatusCode == StatusCodes.Status429TooManyRequests;
        });

        Assert.Equal(5, allowed);

        async Task<WebApplication> StartAsync()
        {
            WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
            builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
            builder.Services.AddRouting().AddLockService(options => options.Url = service.Address);

            builder.Services.AddRateLimiter(limiter =>
            {
                limiter.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
                limiter.AddPolicy("per-address", context =>
                {
                    RateLimitClient limits = context.RequestServices.GetRequiredService<RateLimitClient>();
                    var options = new DistributedRateLimiterOptions
                    {
                        PermitLimit = 5,
                        Window = TimeSpan.FromHours(1),
                        // With the default, a request that takes over a second would be allowed without a permit.
                        Timeout = TimeSpan.FromMinutes(1),
                    };
                    return RateLimitPartition.Get($"login/{context.Connection.RemoteIpAddress}", name => new DistributedRateLimiter(
                        limits,
                        name,
                        options
                    ));
                });
            });
            WebApplication app = builder.Build();
            app.UseRateLimiter();
            app.MapPost("/login", () => "Welcome").RequireRateLimiting("per-address");

            await app.StartAsync();
            return app;
        }
    }
}
