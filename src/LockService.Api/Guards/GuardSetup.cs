using LockService.Api.Requests;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.HttpOverrides;

namespace LockService.Api.Guards;

/// <summary>Puts the guards in front of everything else.</summary>
internal static class GuardSetup
{
    private static readonly TimeSpan s_preflightAge = TimeSpan.FromHours(1);

    private static readonly string[] s_exposedHeaders =
    [
        "ETag",
        "Idempotency-Record",
        "Idempotency-Replayed",
        "Location",
        "RateLimit",
        "RateLimit-Policy",
        "Retry-After",
        "WWW-Authenticate",
        "X-Config-Version",
        "X-Request-Id",
    ];

    internal static void AddGuards(this WebApplicationBuilder builder, GuardOptions options)
    {
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton<UnreadAnswers>();
        builder.Services.AddSingleton<LongBodies>();
        builder.Services.AddSingleton<TakeTurnForLongAnswer>(services => services.GetRequiredService<UnreadAnswers>().TakeTurnAsync);
        builder.Services.AddSingleton<AuditMemory>();
        builder.Services.AddSingleton(services => OpenTrail(options, services.GetRequiredService<TimeProvider>()));
        builder.Services.AddCors(cors => cors.AddDefaultPolicy(policy => Allow(policy, options)));
        // After the framework's own setup, which believes everybody if ASPNETCORE_FORWARDEDHEADERS_ENABLED is set.
        builder.Services.PostConfigure<ForwardedHeadersOptions>(forwarded => Believe(forwarded, options));
    }

    /// <summary>Learns who asks. What follows, problems included, knows the address and the scheme.</summary>
    internal static void UseCallers(this WebApplication app)
    {
        GuardOptions options = app.Services.GetRequiredService<GuardOptions>();
        if (options.TrustedProxies.Count > 0)
        {
            app.UseForwardedHeaders();
        }

        if (options.AllowedOrigins.Count > 0)
        {
            app.UseCors();
        }
    }

    private static AuditTrail OpenTrail(GuardOptions options, TimeProvider clock)
    {
        if (options.AuditFile is not { } path)
        {
            // The writer of the other logs locks itself while it writes.
            return new AuditTrail(Console.OpenStandardOutput(), Console.Out, clock);
        }

        // A service that cannot write it does not start.
        RotatingFile.Open(path).Dispose();
        return new AuditTrail(new RotatingFile(path, options.AuditFileBytes), new object(), clock);
    }

    /// <summary>No credentials of the browser's own: a page says who asks in a header that it sets itself.</summary>
    private static void Allow(CorsPolicyBuilder policy, GuardOptions options) =>
        policy
            .WithOrigins([.. options.AllowedOrigins])
            .AllowAnyMethod()
            .AllowAnyHeader()
            .WithExposedHeaders(s_exposedHeaders)
            .SetPreflightMaxAge(s_preflightAge);

    private static void Believe(ForwardedHeadersOptions forwarded, GuardOptions options)
    {
        forwarded.KnownProxies.Clear();
        forwarded.KnownIPNetworks.Clear();
        foreach (System.Net.IPNetwork proxy in options.TrustedProxies)
        {
            forwarded.KnownIPNetworks.Add(proxy);
        }

        // As many proxies as trust each other. Without any, the framework would believe all.
        forwarded.ForwardLimit = null;
        forwarded.ForwardedHeaders =
            options.TrustedProxies.Count > 0 ? ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto : ForwardedHeaders.None;
    }
}
