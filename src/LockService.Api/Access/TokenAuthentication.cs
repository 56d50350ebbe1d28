using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Tokens;

namespace LockService.Api.Access;

/// <summary>Takes JSON Web Tokens, whose claims name the principal and their permissions.</summary>
internal static class TokenAuthentication
{
    internal const string SchemeName = "Token";

    /// <summary>By how much the issuer's clock may be ahead. A token ends when it says.</summary>
    private static readonly TimeSpan s_skew = TimeSpan.FromMinutes(1);

    internal static void AddTokens(this AuthenticationBuilder authentication, TokenOptions options)
    {
        if (options.KeyFile is { } file)
        {
            authentication.Services.AddReloadedFile<JsonWebKeySet>(file, (bytes, _, _) => ReadKeys(bytes));
        }

        authentication.Services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IPostConfigureOptions<JwtBearerOptions>, JwtBearerPostConfigureOptions>()
        );
        authentication.AddScheme<JwtBearerOptions, JwtBearerHandler>(SchemeName, _ => { });
        authentication
            .Services.AddOptions<JwtBearerOptions>(SchemeName)
            .Configure<IServiceProvider>(
                (jwt, services) =>
                {
                    TimeProvider clock = services.GetRequiredService<TimeProvider>();
                    jwt.Authority = options.Authority;
                    jwt.MapInboundClaims = false;
                    jwt.TokenValidationParameters = new TokenValidationParameters
                    {
                        ValidAudience = options.Audience,
                        ValidIssuer = options.Issuer,
                        LifetimeValidator = (from, until, _, _) =>
                            clock.GetUtcNow().UtcDateTime is var now && !(from > now + s_skew) && until > now,
                    };
                    if (services.GetService<ReloadedFile<JsonWebKeySet>>() is { } keys)
                    {
                        jwt.TokenValidationParameters.IssuerSigningKeyResolver = (_, _, _, _) => keys.Content.GetSigningKeys();
                    }

                    jwt.Events = new JwtBearerEvents
                    {
                        OnMessageReceived = context =>
                        {
                            context.Token = KeyAuthentication.CredentialOf(context.HttpContext).ToString();
                            return Task.CompletedTask;
                        },
                        OnTokenValidated = context => Accept(context, options),
                    };
                }
            );
    }

    /// <exception cref="FormatException">It is no set of keys, or an empty one.</exception>
    internal static JsonWebKeySet ReadKeys(byte[] file)
    {
        try
        {
            var keys = new JsonWebKeySet(Encoding.UTF8.GetString(file));
            return keys.GetSigningKeys().Count > 0 ? keys : throw new FormatException("it has no key that signs.");
        }
        catch (ArgumentException e)
        {
            throw new FormatException("it is not a JSON Web Key Set.", e);
        }
    }

    private static Task Accept(TokenValidatedContext context, TokenOptions options)
    {
        ClaimsPrincipal token = context.Principal!;
        string? name = token.FindFirstValue(options.NameClaim);
        if (!CallerIdentity.IsName(name))
        {
            context.Fail($"The token has no claim '{options.NameClaim}' that could be a name.");
            return Task.CompletedTask;
        }

        var permissions = new Permissions(token.FindAll(options.PermissionsClaim).SelectMany(claim => Permission.FindAll(claim.Value)));
        context.Principal = new ClaimsPrincipal(
            new CallerIdentity(
                name!,
                SchemeName,
                context.SecurityToken.Id ?? "",
                permissions,
                Credential.EndOf(context.HttpContext, context.SecurityToken.ValidTo)
            )
        );
        return Task.CompletedTask;
    }
}
