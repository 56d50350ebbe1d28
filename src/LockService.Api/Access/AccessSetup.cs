using System.Text.Encodings.Web;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>Sets up ASP.NET Core authentication, and authorization through <see cref="RequestAuthorizer"/>.</summary>
internal static class AccessSetup
{
    /// <summary>Registers all authentication schemes. <see cref="SchemeOf"/> selects only among those that are configured.</summary>
    internal static void AddAccess(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<ResourceKinds>();
        builder.Services.AddSingleton<CredentialFiles>();
        builder.Services.AddSingleton<CredentialLifetimeMiddleware>();
        builder.Services.AddSingleton<TokenConfigurationManager>();
        builder.Services.AddSingleton(services => new SigningKeyRefresher(
            OptionsOf(services).TokenAuthority is { } authority ? new IdentityProvider(authority, OptionsOf(services).TokenIssuer) : null,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILogger<SigningKeyRefresher>>()
        ));
        builder.Services.AddHostedService(services => services.GetRequiredService<SigningKeyRefresher>());

        // AddAuthentication would also add data protection, which writes a key file that this service does not need.
        builder.Services.AddAuthenticationCore(authentication => authentication.DefaultScheme = KeyAuthenticationHandler.SchemeName);
        builder.Services.TryAddSingleton(UrlEncoder.Default);
        var authentication = new AuthenticationBuilder(builder.Services);
        authentication.AddScheme<AuthenticationSchemeOptions, KeyAuthenticationHandler>(KeyAuthenticationHandler.SchemeName, keys =>
        {
            keys.ForwardDefaultSelector = SchemeOf;
            keys.ForwardChallenge = KeyAuthenticationHandler.SchemeName;
            keys.ForwardForbid = KeyAuthenticationHandler.SchemeName;
        });
        authentication.AddScheme<JwtBearerOptions, TokenAuthenticationHandler>(TokenAuthenticationHandler.SchemeName, null);
        builder
            .Services.AddOptions<JwtBearerOptions>(TokenAuthenticationHandler.SchemeName)
            .Configure<IOptions<AccessOptions>, TokenConfigurationManager, CredentialFiles>(TokenAuthenticationHandler.Configure);
        authentication.AddScheme<AuthenticationSchemeOptions, CertificateAuthenticationHandler>(
            CertificateAuthenticationHandler.SchemeName,
            null
        );
        builder
            .Services.AddAuthorizationBuilder()
            .SetFallbackPolicy(
                new AuthorizationPolicyBuilder()
                    .RequireAssertion(authorization =>
                        authorization.Resource is HttpContext context
                        && RequestAuthorizer.Admits(context, OptionsOf(context.RequestServices))
                    )
                    .Build()
            );
    }

    /// <summary>Authenticates the client but rejects nothing yet, so that the quota middleware also counts unauthenticated requests.</summary>
    internal static void UseClientAuthentication(this WebApplication app)
    {
        // Without these flags, WebApplication would add both middlewares at the start of the pipeline.
        IDictionary<string, object?> properties = ((IApplicationBuilder)app).Properties;
        properties["__AuthenticationMiddlewareSet"] = true;
        properties["__AuthorizationMiddlewareSet"] = true;
        if (OptionsOf(app.Services).IsOn)
        {
            CredentialFiles files = app.Services.GetRequiredService<CredentialFiles>();
            app.UseWhen(context => !TryAuthenticateByKey(context, files), others => others.UseAuthentication());
        }
    }

    /// <summary>Enforces permissions. Must run between routing and the endpoints.</summary>
    internal static void UseClientAuthorization(this WebApplication app)
    {
        AccessOptions options = OptionsOf(app.Services);
        if (options.IsOn)
        {
            app.UseWhen(context => !RequestAuthorizer.Admits(context, options), unauthenticated => unauthenticated.UseAuthorization());
            app.Use(app.Services.GetRequiredService<CredentialLifetimeMiddleware>().InvokeAsync);
        }
        else if (options.IsLocalOnly)
        {
            app.Use(AnonymousProxyGuard.InvokeAsync);
        }
    }

    /// <summary>The scheme that handles the request; null for API keys. A JSON Web Token has two dots, an API key has one.</summary>
    internal static string? SchemeOf(HttpContext context)
    {
        AccessOptions options = OptionsOf(context.RequestServices);
        ReadOnlySpan<char> credential = KeyAuthenticationHandler.CredentialOf(context);
        if (credential.IsEmpty)
        {
            bool hasCertificate = options.ClientAuthorityFile is not null && context.Connection.ClientCertificate is not null;
            return hasCertificate ? CertificateAuthenticationHandler.SchemeName : null;
        }

        return options.AcceptsTokens && credential.Count('.') == 2 ? TokenAuthenticationHandler.SchemeName : null;
    }

    private static AccessOptions OptionsOf(IServiceProvider services) => services.GetRequiredService<IOptions<AccessOptions>>().Value;

    /// <summary>
    /// A fast path for a valid API key, the most common credential. All other requests go through the slower authentication handlers.
    /// </summary>
    private static bool TryAuthenticateByKey(HttpContext context, CredentialFiles files)
    {
        if (files.Principals?.FindKey(KeyAuthenticationHandler.CredentialOf(context)) is not { } credential)
        {
            return false;
        }

        context.User = credential.User;
        return true;
    }
}
