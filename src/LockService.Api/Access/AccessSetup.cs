using System.Text.Encodings.Web;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>Sets up ASP.NET Core authentication, and authorization through <see cref="AccessCheck"/>.</summary>
internal static class AccessSetup
{
    /// <summary>Registers all authentication schemes. <see cref="SchemeOf"/> selects only among those that are configured.</summary>
    internal static void AddAccess(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<ResourceKinds>();
        builder.Services.AddSingleton<CredentialFiles>();
        builder.Services.AddSingleton<CredentialWatch>();
        builder.Services.AddSingleton<TokenConfiguration>();
        builder.Services.AddSingleton(services => new ProviderKeys(
            OptionsOf(services).TokenAuthority is { } authority ? new IdentityProvider(authority, OptionsOf(services).TokenIssuer) : null,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILogger<ProviderKeys>>()
        ));
        builder.Services.AddHostedService(services => services.GetRequiredService<ProviderKeys>());

        // AddAuthentication would also add data protection, which writes a key file that this service does not need.
        builder.Services.AddAuthenticationCore(authentication => authentication.DefaultScheme = KeyAuthentication.SchemeName);
        builder.Services.TryAddSingleton(UrlEncoder.Default);
        var authentication = new AuthenticationBuilder(builder.Services);
        authentication.AddScheme<AuthenticationSchemeOptions, KeyAuthentication>(KeyAuthentication.SchemeName, keys =>
        {
            keys.ForwardDefaultSelector = SchemeOf;
            keys.ForwardChallenge = KeyAuthentication.SchemeName;
            keys.ForwardForbid = KeyAuthentication.SchemeName;
        });
        authentication.AddScheme<JwtBearerOptions, TokenAuthentication>(TokenAuthentication.SchemeName, null);
        builder
            .Services.AddOptions<JwtBearerOptions>(TokenAuthentication.SchemeName)
            .Configure<IOptions<AccessOptions>, TokenConfiguration>(TokenAuthentication.Configure);
        authentication.AddScheme<AuthenticationSchemeOptions, CertificateAuthentication>(CertificateAuthentication.SchemeName, null);
        builder
            .Services.AddAuthorizationBuilder()
            .SetFallbackPolicy(
                new AuthorizationPolicyBuilder()
                    .RequireAssertion(asked =>
                        asked.Resource is HttpContext context && AccessCheck.Admits(context, OptionsOf(context.RequestServices))
                    )
                    .Build()
            );
    }

    /// <summary>Authenticates the client but rejects nothing yet, so that the quota middleware also counts unauthenticated requests.</summary>
    internal static void UseIdentities(this WebApplication app)
    {
        // Without these flags, WebApplication would add both middlewares at the start of the pipeline.
        IDictionary<string, object?> properties = ((IApplicationBuilder)app).Properties;
        properties["__AuthenticationMiddlewareSet"] = true;
        properties["__AuthorizationMiddlewareSet"] = true;
        if (OptionsOf(app.Services).IsOn)
        {
            CredentialFiles files = app.Services.GetRequiredService<CredentialFiles>();
            app.UseWhen(context => !IsKnownByKey(context, files), others => others.UseAuthentication());
        }
    }

    /// <summary>Enforces permissions. Must run between routing and the endpoints.</summary>
    internal static void UsePermissions(this WebApplication app)
    {
        AccessOptions options = OptionsOf(app.Services);
        if (!options.IsOn)
        {
            return;
        }

        app.UseWhen(context => !AccessCheck.Admits(context, options), unauthenticated => unauthenticated.UseAuthorization());
        app.Use(app.Services.GetRequiredService<CredentialWatch>().InvokeAsync);
    }

    private static AccessOptions OptionsOf(IServiceProvider services) => services.GetRequiredService<IOptions<AccessOptions>>().Value;

    /// <summary>
    /// A fast path for a valid API key, the most common credential. All other requests go through the slower authentication handlers.
    /// </summary>
    private static bool IsKnownByKey(HttpContext context, CredentialFiles files)
    {
        if (files.Principals?.FindKey(KeyAuthentication.CredentialOf(context)) is not { } credential)
        {
            return false;
        }

        context.User = credential.User;
        return true;
    }

    /// <summary>The scheme that handles the request; null for API keys. A JSON Web Token has two dots, an API key has one.</summary>
    private static string? SchemeOf(HttpContext context)
    {
        AccessOptions options = OptionsOf(context.RequestServices);
        ReadOnlySpan<char> credential = KeyAuthentication.CredentialOf(context);
        if (credential.IsEmpty)
        {
            bool hasCertificate = options.ClientAuthorityFile is not null && context.Connection.ClientCertificate is not null;
            return hasCertificate ? CertificateAuthentication.SchemeName : null;
        }

        return options.AcceptsTokens && credential.Count('.') == 2 ? TokenAuthentication.SchemeName : null;
    }
}
