using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Tokens;

namespace LockService.Api.Access;

/// <summary>Authenticates JSON Web Tokens, whose claims give the principal's name and permissions.</summary>
internal static class TokenAuthentication
{
    internal const string SchemeName = "Token";

    /// <summary>The clock skew allowed for a token's "not before" time. No skew is allowed for its expiry.</summary>
    private static readonly TimeSpan s_skew = TimeSpan.FromMinutes(1);

    internal static void AddTokens(this AuthenticationBuilder authentication)
    {
        authentication.Services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IPostConfigureOptions<JwtBearerOptions>, JwtBearerPostConfigureOptions>()
        );
        authentication.AddScheme<JwtBearerOptions, JwtBearerHandler>(SchemeName, _ => { });
        authentication
            .Services.AddOptions<JwtBearerOptions>(SchemeName)
            .Configure<IOptions<AccessOptions>, CredentialFiles, TimeProvider>(
                (jwt, access, files, clock) =>
                {
                    AccessOptions options = access.Value;
                    jwt.Authority = options.TokenAuthority;
                    jwt.MapInboundClaims = false;
                    jwt.TokenValidationParameters = new TokenValidationParameters
                    {
                        ValidAudience = options.TokenAudience,
                        ValidIssuer = options.TokenIssuer,
                        LifetimeValidator = (from, until, _, _) =>
                            clock.GetUtcNow().UtcDateTime is var now && !(from > now + s_skew) && until > now,
                    };
                    if (options.TokenKeyFile is not null)
                    {
                        jwt.TokenValidationParameters.IssuerSigningKeyResolver = (_, _, _, _) => files.TokenKeys!.GetSigningKeys();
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

    /// <exception cref="FormatException">The file is not a JSON Web Key Set, or has no signing key.</exception>
    internal static JsonWebKeySet ReadKeys(byte[] file)
    {
        try
        {
            var keys = new JsonWebKeySet(Encoding.UTF8.GetString(file));
            return keys.GetSigningKeys().Count > 0 ? keys : throw new FormatException("it contains no signing key.");
        }
        catch (ArgumentException e)
        {
            throw new FormatException("it is not a JSON Web Key Set.", e);
        }
    }

    private static Task Accept(TokenValidatedContext context, AccessOptions options)
    {
        ClaimsPrincipal token = context.Principal!;
        string? name = token.FindFirstValue(options.TokenNameClaim);
        if (!CallerIdentity.IsName(name))
        {
            context.Fail($"The token's claim '{options.TokenNameClaim}' is missing or is not a valid principal name.");
            return Task.CompletedTask;
        }

        var permissions = new Permissions(
            token.FindAll(options.TokenPermissionsClaim).SelectMany(claim => Permission.FindAll(claim.Value))
        );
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
